// What the console's scripts share: calls of the API with the session, elements, and the line for errors.

import { element } from "./common.js";

// Good news goes away by itself.
const noticeSeconds = 8;
let noticeTimer = 0;
// A node refuses calls for a few seconds during an election, or after its machine has paused.
const patienceSeconds = 10;
const retrySeconds = 1;

/** An answer that is not a success. */
export class Problem extends Error {
  /**
   * @param {number} status @param {string} detail
   * @param {{ field?: string, reasons?: string[], possibleRefusals?: string[], possibleContacts?: string[] }} [more] `field` is at fault.
   */
  constructor(status, detail, { field, reasons, possibleRefusals = [], possibleContacts = [] } = {}) {
    super(detail);
    this.status = status;
    this.field = field;
    this.reasons = reasons;
    this.possibleRefusals = possibleRefusals;
    this.possibleContacts = possibleContacts;
  }
}

/** @param {Response} response @param {any} json Its body. @returns {Problem} */
export function problemOf({ status }, json) {
  if (status === 401) return new Problem(401, "Your session has ended. Please sign in again.");
  return new Problem(status, json?.detail ?? `The node answered ${status}.`, json ?? {});
}

/** The node takes a plus sign for a blank only in some parameters. @param {URLSearchParams} query @returns {string} */
export const queryText = query => String(query).replaceAll("+", "%20");

/** @param {string} id An account's. @returns {string} */
export const idInPath = id => encodeURIComponent(id).replaceAll("%3A", ":");

/**
 * Repeats a change that the node has refused without applying it.
 * @param {string} path
 * @param {RequestInit} request
 * @returns {Promise<{ response: Response, json: any }>}
 */
async function send(path, request) {
  let deadline;
  while (true) {
    const response = await fetch(path, request).catch(() => {
      request.signal?.throwIfAborted();
      throw new Problem(0, "The node cannot be reached.");
    });
    const json = await response.json().catch(() => null);
    const isRepeatable = request.method !== "GET" && response.status === 503 && json?.outcome === "notApplied";
    // It counts from the first refusal, because one upload may take longer.
    deadline ??= performance.now() + patienceSeconds * 1000;
    if (!isRepeatable || performance.now() > deadline) return { response, json };
    await new Promise(resolve => setTimeout(resolve, retrySeconds * 1000));
  }
}

/**
 * Returns the answer's JSON, or null if it has none.
 * @param {string} method
 * @param {string} path
 * @param {{ body?: object, signal?: AbortSignal, token?: string }} [options] A body that is a `Blob` is sent as a file.
 * @returns {Promise<any>}
 */
export async function call(method, path, { body, signal, token } = {}) {
  const headers = new Headers(token ? { Authorization: `Bearer ${token}` } : {});
  if (body) headers.set("Content-Type", body instanceof Blob ? "application/octet-stream" : "application/json");
  const { response, json } = await send(path, { method, headers, signal, body: body instanceof Blob ? body : JSON.stringify(body) });
  signal?.throwIfAborted();
  if (!response.ok) throw problemOf(response, json);
  if (json === null && response.status !== 204) throw new Problem(0, "The node's answer was cut short.");
  return json;
}

/**
 * The element with this id, which the page must have.
 * @template {Element} Kind
 * @param {string} id
 * @param {new () => Kind} kind
 * @returns {Kind}
 */
export function find(id, kind) {
  const found = document.getElementById(id);
  if (found instanceof kind) return found;
  throw new TypeError(`the page has no ${kind.name} "${id}"`);
}

/** @param {string} id @returns {HTMLElement} */
export const part = id => find(id, HTMLElement);

/** @param {string} id @returns {HTMLInputElement} */
export const input = id => find(id, HTMLInputElement);

/** Scrolls just enough to show what a click has brought about. @param {string} id @returns {void} */
export const reveal = id => part(id).scrollIntoView({ block: "nearest" });

/** What to tell the reader about an error. The text of a script's own fault would not help. @param {unknown} error @returns {string} */
export function messageOf(error) {
  const isFault = [TypeError, RangeError, ReferenceError, SyntaxError, DOMException].some(kind => error instanceof kind);
  if (error instanceof Error && !isFault) return error.message;
  if (error instanceof Error && error.name === "TimeoutError") return "The answer has taken too long.";
  console.warn(error);
  return "That has not worked. If it fails again, reload the page.";
}

/** @param {string} text @param {"failed" | "done" | "waiting"} [state] @returns {void} */
export function tell(text, state = "failed") {
  part("notice").dataset.state = state;
  part("notice").textContent = text;
  clearTimeout(noticeTimer);
  if (state === "done") noticeTimer = setTimeout(() => tell(""), noticeSeconds * 1000);
}

/**
 * Runs `steps` on each event of this kind, one at a time, and shows what goes wrong.
 * @param {EventTarget} target
 * @param {string} kind
 * @param {() => Promise<void>} steps
 * @returns {void}
 */
export function on(target, kind, steps) {
  let isBusy = false;
  target.addEventListener(kind, async event => {
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    await attempt(steps);
    isBusy = false;
  });
}

/** @param {() => Promise<void>} steps @returns {Promise<void>} */
export async function attempt(steps) {
  tell("");
  try {
    await steps();
  } catch (error) {
    if (error instanceof Error && error.name !== "AbortError") tell(messageOf(error));
  }
}

/**
 * A table whose cells are text.
 * @param {string[]} headings
 * @param {string[][]} rows
 * @param {number} [marked] The position of a column to highlight.
 * @returns {HTMLTableElement}
 */
export function textTable(headings, rows, marked) {
  const table = document.createElement("table");
  for (const [number, texts] of [headings, ...rows].entries()) {
    const row = (number === 0 ? table.createTHead() : (table.tBodies[0] ?? table.createTBody())).insertRow();
    for (const position of headings.keys()) {
      const cell = row.appendChild(document.createElement(number === 0 ? "th" : "td"));
      cell.textContent = texts[position] || (number === 0 ? `column ${position + 1}` : "");
      cell.dir = "auto";
      if (position === marked) cell.className = "marked";
    }
  }
  return table;
}

/**
 * Asks in a dialog. Returns whether the person has agreed.
 * @param {string} question
 * @param {string} yes
 * @param {HTMLElement[]} more Stands below the question.
 * @returns {Promise<boolean>}
 */
export function ask(question, yes, ...more) {
  const cancel = element("button", { type: "button", className: "quiet" }, "Cancel");
  const buttons = element("div", { className: "buttons" }, element("button", { value: "yes" }, yes), cancel);
  const form = element("form", { method: "dialog" }, element("p", {}, question), ...more, buttons);
  const dialog = document.body.appendChild(element("dialog", { ariaLabel: yes }, form));
  cancel.autofocus = !form.querySelector("[required]");
  cancel.addEventListener("click", () => dialog.close());
  dialog.showModal();
  return new Promise(resolve => {
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue === "yes");
    });
  });
}
