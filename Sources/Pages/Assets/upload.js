// The form for a new dataset: it shows how the node reads a file, and then sends the file.

import { call, find, input, on, Problem, part, textTable } from "./api.js";

/**
 * @typedef {{ sheet?: string, otherSheets: string[], encoding?: string, idColumn?: string, remarks: string[],
 *   emptyCells: number, invalidCells: number, firstInvalid: { line: number, value: string }[] }} Reading
 * @typedef {{ columns: string[], column: number, otherSheets: number, reading?: Reading,
 *   rows: { cells: string[], account?: string }[] }} Preview
 */

// The node chooses the column by the first megabyte.
const sampleBytes = 2 << 20;

/** A workbook or a gzip file can only be read whole. @param {File} file @returns {Promise<Blob>} */
async function beginning(file) {
  const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  return (first === 0x50 && second === 0x4b) || (first === 0x1f && second === 0x8b) ? file : file.slice(0, sampleBytes);
}

/** A valid name that no dataset has. @param {string} title @returns {Promise<string>} */
async function freeName(title) {
  const words =
    title
      .normalize("NFKD")
      .replace(/\p{M}/gu, "")
      .toLowerCase()
      .match(/[a-z0-9]+/g) ?? [];
  const stem =
    words
      .join("-")
      .replace(/^[^a-z]+/, "")
      .slice(0, 27) || "dataset";
  const { items } = await call("GET", "/v1/datasets?limit=1000");
  const taken = new Set(items.map((/** @type {{ name: string }} */ dataset) => dataset.name));
  let name = stem;
  for (let count = 2; taken.has(name); count++) name = `${stem}-${count}`;
  return name;
}

/** What its owner should know about how a file is read. @param {Reading} reading @returns {string[]} */
function findings({ sheet, otherSheets, encoding, remarks, emptyCells, invalidCells, firstInvalid }) {
  const cells = firstInvalid.map(({ line, value }) => `“${value}” in row ${line}`).join(", ");
  return [
    otherSheets.length > 0 ? `Only the sheet “${sheet}” is read. These have rows too: ${otherSheets.join(", ")}.` : "",
    encoding && encoding !== "UTF-8" ? `The text is read as ${encoding}.` : "",
    // What follows the semicolon is for the command line.
    ...remarks.filter(remark => !remark.startsWith("if ")).map(remark => `Ids: ${remark.replace(/; --id-column.*/, "")}.`),
    emptyCells > 0 ? `Rows with an empty cell: ${emptyCells}.` : "",
    invalidCells > 0 ? `Cells that name no account: ${invalidCells}, such as ${cells}.` : "",
  ].filter(Boolean);
}

class UploadForm {
  #column = find("column", HTMLSelectElement);
  #ids = find("id-column", HTMLSelectElement);
  #reading = new AbortController();

  /** @returns {File | undefined} */
  get #file() {
    return input("file").files?.[0];
  }

  /** @param {string} column @returns {URLSearchParams} */
  #options(column) {
    const sheet = input("sheet").value.trim();
    const choices = { column, sheet, idColumn: this.#ids.value, encoding: input("encoding").value.trim() };
    return new URLSearchParams(Object.entries(choices).filter(([, value]) => value));
  }

  /** @returns {Promise<void>} */
  takeFile() {
    input("title").value = this.#file?.name.replace(/\.\w+(\.gz)?$/, "") ?? "";
    input("sheet").value = "";
    input("encoding").value = "";
    part("sheets").hidden = true;
    part("encodings").hidden = true;
    return this.preview("");
  }

  /** @param {string} column Its number; empty to let the node choose. @returns {Promise<void>} */
  async preview(column) {
    this.#reading.abort();
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    // Start must not send one file with the column of another.
    if (!column) part("preview").hidden = true;
    if (!column) this.#ids.value = "";
    if (!this.#file) return;
    this.#say("Reading…");
    const body = await beginning(this.#file);
    const read = (/** @type {string} */ number) => call("POST", `/v1/dataset-previews?${this.#options(number)}`, { body, signal });
    try {
      this.#show(await read(column), true);
    } catch (error) {
      if (signal.aborted || !(error instanceof Problem)) return;
      // A file whose column is unclear can be read with any column.
      const unclear = error.status === 422 && !column ? await read("1").catch(() => null) : null;
      if (unclear) this.#show(unclear, false);
      else if (!signal.aborted) this.#say(error.message, "failed");
      if (!unclear && this.#file.name.endsWith(".xlsx")) part("sheets").hidden = false;
      if (error.message.includes("encoding")) part("encodings").hidden = false;
    }
  }

  /** @param {Preview} preview @param {boolean} isChosen @returns {void} */
  #show({ columns, column, otherSheets, reading, rows }, isChosen) {
    if (rows.length === 0) return this.#say("This file has no rows below its headings.", "failed");
    const headings = columns.map((heading, index) => heading || `column ${index + 1}`);
    const choices = () => headings.map((heading, index) => new Option(heading, String(index + 1)));
    this.#column.replaceChildren(...(isChosen ? [] : [new Option("Please choose", "")]), ...choices());
    if (!this.#ids.value) {
      const found = new Option(reading?.idColumn ? `${reading.idColumn} (found)` : "None found", "");
      this.#ids.replaceChildren(found, new Option("Go by the names", "none"), ...choices());
    }
    const sentences = isChosen && reading ? findings(reading) : [];
    part("findings").replaceChildren(...sentences.map(text => Object.assign(document.createElement("li"), { textContent: text })));
    if (reading?.encoding && reading.encoding !== "UTF-8") part("encodings").hidden = false;
    this.#column.value = isChosen ? String(column) : "";
    const cells = rows.map(row => [...(isChosen ? [row.account ?? "no account"] : []), ...row.cells]);
    part("first-rows").replaceChildren(isChosen ? textTable(["read as", ...headings], cells, column) : textTable(headings, cells));
    if (otherSheets > 0) part("sheets").hidden = false;
    part("preview").hidden = false;
    const valid = rows.filter(row => row.account).length;
    if (isChosen) this.#say(`The column “${headings[column - 1]}” names an account in ${valid} of the first ${rows.length} rows.`);
    else this.#say("It is not clear which column has the accounts. Please choose it.", "waiting");
  }

  /** @param {string} text @param {string} [state] @returns {void} */
  #say(text, state = "") {
    part("reading").dataset.state = state;
    part("reading").textContent = text;
  }

  /** @returns {Promise<void>} */
  async start() {
    const questions = new FormData(find("upload-form", HTMLFormElement)).getAll("ask");
    if (part("preview").hidden) return;
    if (questions.length === 0) return this.#say("Please tick at least one question.", "failed");
    const options = this.#options(this.#column.value);
    options.set("ask", questions.join(","));
    options.set("title", input("title").value);
    this.#say("Adding the rows. Please keep this page open.", "waiting");
    try {
      const name = await freeName(input("title").value);
      await call("PUT", `/v1/datasets/${name}?${options}`, { body: this.#file });
      location.assign(`/dashboard/datasets/${name}`);
    } catch (error) {
      this.#say(error instanceof Error ? error.message : "", "failed");
    }
  }
}

/** @param {HTMLElement} section @returns {void} */
export function enableUpload(section) {
  const form = new UploadForm();
  input("file").addEventListener("change", () => form.takeFile());
  for (const id of ["sheet", "encoding"]) input(id).addEventListener("change", () => form.preview(""));
  for (const id of ["column", "id-column"]) {
    part(id).addEventListener("change", () => form.preview(find("column", HTMLSelectElement).value));
  }
  // A browser keeps the chosen file when the page is reloaded.
  if (input("file").files?.length) form.takeFile();
  on(section, "submit", () => form.start());
  // A file that is dropped beside the field would replace the page.
  document.addEventListener("dragover", event => event.preventDefault());
  document.addEventListener("drop", event => {
    if (!event.dataTransfer?.files.length) return;
    event.preventDefault();
    input("file").files = event.dataTransfer.files;
    form.takeFile();
  });
}
