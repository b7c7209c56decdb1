// The form for a new dataset: it shows how the node reads a file or what was pasted, and then sends that.

import { ask, call, find, input, messageOf, on, Problem, part, queryText, reveal, textTable } from "./api.js";
import { isAskedToCheck } from "./checking.js";
import { element, number } from "./common.js";
import { allDatasets, checkFollowersAgain } from "./followers.js";
import { actorIn, groupReader, readPasted } from "./group.js";
import { callAsJob } from "./jobs.js";
import { prepareToLeave } from "./private.js";
import { RecordChooser } from "./records.js";
import { rememberSenders, typedSenders } from "./senders.js";
import { counted, isolated } from "./words.js";

/**
 * @typedef {{ sheet?: string, otherSheets: string[], encoding?: string, idColumn?: string, remarks: string[],
 *   emptyCells: number, invalidCells: number, firstInvalid: { line: number, value: string }[],
 *   doubtfulCells?: number, firstDoubtful?: { line: number, value: string }[], hints?: string[] }} Reading
 * @typedef {{ columns: string[], column: number, byPlatform?: Record<string, number>, reading?: Reading, senders?: string[],
 *   values: string[][], possibleRefusals?: string[], possibleContacts?: string[], fault?: string,
 *   rows: { cells: string[], account?: string, doubtful?: boolean, refused?: boolean, contacted?: boolean }[] }} Preview
 */

// The node chooses the column by the first megabyte.
const sampleBytes = 2 << 20;
// A node refuses a much longer address.
const longestQuery = 7400;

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
  const taken = new Set((await allDatasets()).map(dataset => dataset.name));
  let name = stem;
  for (let count = 2; taken.has(name); count++) name = `${stem}-${count}`;
  return name;
}

/** What its owner should know about how a file is read. @param {Reading} reading @returns {string[]} */
function findings({ sheet, otherSheets, encoding, remarks, emptyCells, invalidCells, firstInvalid, doubtfulCells, firstDoubtful, hints }) {
  const [cells, doubts] = [firstInvalid, firstDoubtful ?? []].map(list =>
    list.map(({ line, value }) => `“${isolated(value)}” in row ${line}`).join(", "),
  );
  return [
    otherSheets.length > 0 ? `Only the sheet “${sheet}” is read. These have rows too: ${otherSheets.join(", ")}.` : "",
    encoding && encoding !== "UTF-8" ? `The text is read as ${encoding}.` : "",
    ...remarks.map(remark => `Ids: ${remark}.`),
    emptyCells > 0 ? `Rows with an empty cell: ${emptyCells}.` : "",
    invalidCells > 0 ? `Cells that name no account: ${invalidCells}, such as ${cells}.` : "",
    doubtfulCells ? `Doubtful cells, which may name a stranger: ${doubtfulCells}, such as ${doubts}.` : "",
    ...(hints ?? []).map(hint => `Note: ${hint}.`),
  ].filter(Boolean);
}

/** The node's messages name the options of the commands. Each has a field here. @param {string} message @returns {string} */
function inWordsOfForm(message) {
  const options = /--(column|id-column|sheet|header-row|encoding|refused|contacted-column)\b/.source;
  const field = (/** @type {string} */ id) => `the field “${document.querySelector(`label[for="${id}"]`)?.textContent}”`;
  return message
    .replace(/ \(over HTTP: [^)]*\)| HEADING or --[\w-]+ NUMBER/g, "")
    .replace(/name those that count with (--[\w-]+) .*?=\*"/g, "choose those that count, or anything, in $1")
    .replace(new RegExp(`, use: ${options}`), (_, id) => `, set ${field(id)} to`)
    .replace(new RegExp(`leave ${options} out`), (_, id) => `empty ${field(id)}`)
    .replace(new RegExp(`(?<=^|\\s)${options}`, "g"), (_, id) => field(id))
    .replace("run: dmcheck check FILE", "choose that file")
    .replace("run: dmcheck check", "paste");
}

class UploadForm {
  #column = find("column", HTMLSelectElement);
  #ids = find("id-column", HTMLSelectElement);
  #refused = new RecordChooser("refused", () => this.preview(this.#column.value, false));
  #contacted = new RecordChooser("contacted-column", () => this.preview(this.#column.value, false));
  #sheet = find("sheet", HTMLSelectElement);
  #encoding = find("encoding", HTMLSelectElement);
  #reading = new AbortController();
  /** @type {import("./group.js").Source | undefined} */
  #source;
  #hasBluesky = false;
  /** What a file has put into the field "Who will write?". */
  #sendersOfFile = "";
  #setting;

  /** @param {DOMStringMap} setting */
  constructor(setting) {
    this.#setting = setting;
  }

  /** @param {string} column @returns {URLSearchParams} */
  #options(column, idColumn = this.#ids.value) {
    const sheet = this.#sheet.value || input("sheet-name").value.trim();
    const headerRow = input("header-row").value.trim();
    const choices = { column, sheet, headerRow, idColumn, encoding: this.#encoding.value };
    const records = { refused: this.#refused.value, contactedColumn: this.#contacted.value };
    return new URLSearchParams(Object.entries({ ...choices, ...records }).filter(([, value]) => value));
  }

  /** Ends the reading that is under way. @returns {AbortSignal} */
  #beginReading() {
    this.#reading.abort();
    this.#reading = new AbortController();
    return this.#reading.signal;
  }

  /** Start must not send what was there before. @returns {AbortSignal} */
  forget() {
    this.#source = undefined;
    this.#sheet.replaceChildren();
    for (const id of ["sheet-name", "header-row"]) input(id).value = "";
    this.#encoding.value = "";
    for (const id of ["preview", "sheets", "sheet-names", "header-rows", "encodings"]) part(id).hidden = true;
    input("agreed").checked = false;
    this.#say("");
    return this.#beginReading();
  }

  /** @returns {Promise<void>} */
  async takeFile() {
    const file = input("file").files?.[0];
    this.forget();
    if (input("senders").value === this.#sendersOfFile) input("senders").value = "";
    this.#sendersOfFile = "";
    find("pasted", HTMLTextAreaElement).value = "";
    part("header-rows").hidden = !file;
    if (file) await this.#take({ file, title: file.name.replace(/\.\w+(\.gz)?$/, ""), remarks: [] });
  }

  /** @returns {Promise<void>} */
  async takePasted() {
    const text = find("pasted", HTMLTextAreaElement).value;
    const signal = this.forget();
    input("file").value = "";
    if (!text.trim()) return this.#say("Please paste some links or names first.", "waiting");
    this.#say("Reading…");
    try {
      const source = await readPasted(text, this.#groupSetting(signal));
      if (!signal.aborted) await this.#take(source);
    } catch (error) {
      if (signal.aborted || !(error instanceof Error)) return;
      // The other groups may still be being read.
      this.#beginReading();
      this.#say(messageOf(error), "failed");
    }
  }

  /** @param {AbortSignal} signal @returns {import("./group.js").Setting} */
  #groupSetting(signal) {
    const { bluesky = "", shortLinks = "" } = this.#setting;
    return { bluesky, shortLinks, signal, say: words => signal.aborted || part("reading").replaceChildren(words) };
  }

  /** Checks those of the first sender, in the dataset that has them already or in a new one. @returns {Promise<void>} */
  async takeFollowers() {
    const signal = this.forget();
    const { replaces } = this.#setting;
    try {
      const senders = typedSenders().map(actorIn);
      if (senders.length === 0) throw new Error("Please enter your account on Bluesky first.");
      const link = `https://bsky.app/profile/${senders[0]}/followers`;
      this.#say("Reading…");
      const { address } = await groupReader(this.#groupSetting(signal)).find(link);
      const earlier = replaces ? undefined : await checkFollowersAgain(address, senders);
      if (earlier) return this.#open(earlier, true);
      signal.throwIfAborted();
      find("pasted", HTMLTextAreaElement).value = link;
    } catch (error) {
      if (signal.aborted || !(error instanceof Error)) return;
      input("senders").focus();
      return this.#say(messageOf(error), "failed");
    }
    await this.takePasted();
    if (part("preview").hidden) return;
    // Nothing is left to choose, unless rows would be replaced or members are missing.
    if (replaces || this.#source?.isCutShort) part("start").focus();
    else await this.start();
  }

  /** @param {import("./group.js").Source} source @returns {Promise<void>} */
  #take(source) {
    this.#source = source;
    // A group has no columns of its own that say who its members are.
    input("details").checked ||= Boolean(source.groups) && !this.#setting.replaces;
    input("title").value = this.#setting.replaces ? (document.querySelector("h1")?.dataset.title ?? "") : source.title.slice(0, 200);
    return this.preview("");
  }

  /**
   * @param {string} column Its number; empty to let the node choose.
   * @param {boolean} [isOtherTable] Whether what she has chosen so far was about other rows.
   * @returns {Promise<void>}
   */
  async preview(column, isOtherTable = !column) {
    const signal = this.#beginReading();
    // Start must not send one file with the column of another.
    if (isOtherTable) {
      part("preview").hidden = true;
      this.#ids.value = "";
      for (const chooser of [this.#refused, this.#contacted]) chooser.reset(Boolean(input("file").files?.length));
    }
    const file = this.#source?.file;
    if (!file) return;
    this.#say("Reading…");
    const body = await beginning(file);
    const read = (/** @type {string} */ chosen, idColumn = this.#ids.value) =>
      call("POST", `/v1/dataset-previews?${queryText(this.#options(chosen, idColumn))}`, { body, signal });
    try {
      this.#show(await read(column), true, file.size / body.size);
    } catch (error) {
      if (signal.aborted || !(error instanceof Problem)) return;
      part("preview").hidden = true;
      const { encoding } = this.#setting;
      if (error.field === "encoding" && encoding && encoding !== "UTF-8" && !this.#encoding.value) {
        // The corrected file is probably saved like the one before.
        if (![...this.#encoding.options].some(({ value }) => value === encoding)) this.#encoding.add(new Option(encoding, encoding));
        [this.#encoding.value, part("encodings").hidden] = [encoding, false];
        return this.preview(column);
      }
      // A file whose column is unclear can be read with any column.
      const unclear = error.status === 422 ? await read("1", "none").catch(() => null) : null;
      if (signal.aborted) return;
      if (unclear) this.#show(unclear, false, 1);
      if (!unclear || column) this.#sayRefusal(error);
      if (!unclear && file.name.endsWith(".xlsx") && part("sheets").hidden) part("sheet-names").hidden = false;
    }
  }

  /** @param {unknown} error @returns {void} */
  #sayRefusal(error) {
    this.#say(inWordsOfForm(messageOf(error)), "failed");
    if (!(error instanceof Problem)) return;
    if (error.field === "encoding") part("encodings").hidden = false;
    if (error.possibleRefusals.length > 0) this.#refused.ask(error.possibleRefusals, true);
    if (error.possibleContacts.length > 0) this.#contacted.ask(error.possibleContacts, true);
  }

  /** @param {Preview} preview @param {boolean} isChosen @param {number} scale How many times larger the file is than its sample. @returns {void} */
  #show(preview, isChosen, scale) {
    const { columns, column, reading, rows, values, senders, byPlatform = {} } = preview;
    if (reading?.sheet && reading.otherSheets.length > 0 && this.#sheet.length === 0) {
      this.#sheet.replaceChildren(...[reading.sheet, ...reading.otherSheets].map(name => new Option(name, name)));
      [part("sheets").hidden, part("sheet-names").hidden] = [false, true];
    }
    if (rows.length === 0) return this.#say("There are no rows below the headings.", "failed");
    const headings = columns.map((heading, index) => heading || `column ${index + 1}`);
    const choices = () => headings.map((heading, index) => new Option(heading, String(index + 1)));
    this.#column.replaceChildren(...(isChosen ? [] : [new Option("Please choose", "")]), ...choices());
    if (!this.#ids.value) {
      const found = new Option(reading?.idColumn ? `${reading.idColumn} (found)` : "None found", "");
      this.#ids.replaceChildren(found, new Option("Go by the names", "none"), ...choices());
    }
    const sentences = [...(this.#source?.remarks ?? []), ...(isChosen && reading ? findings(reading) : [])];
    const own = columns.map((heading, index) => (isChosen && index === column - 1 ? "" : heading));
    this.#refused.offer(own, values, reading?.otherSheets ?? []);
    this.#contacted.offer(own, values);
    const asksDM = new FormData(find("upload-form", HTMLFormElement)).getAll("ask").includes("dm");
    this.#refused.ask((isChosen && preview.possibleRefusals) || [], asksDM);
    this.#contacted.ask((isChosen && preview.possibleContacts) || [], asksDM);
    if (this.#refused.isOpen) sentences.push("The file may say who has refused. Tick the places that do, or “Nobody”.");
    if (this.#contacted.isOpen) sentences.push("The file may say who was contacted. Tick the places that do, or “Nobody”.");
    if (senders) sentences.push(this.#takeSenders(senders));
    if (scale > 1) sentences.push("Only the beginning of this large file has been looked at.");
    part("findings").replaceChildren(...sentences.map(text => element("li", {}, text)));
    this.#column.value = isChosen ? String(column) : "";
    /** @type {(row: Preview["rows"][number]) => string} */
    const remarks = row => (row.doubtful ? " (doubtful)" : "") + (row.refused ? " (has refused)" : row.contacted ? " (contacted)" : "");
    const cells = rows.map(row => [...(isChosen ? [(row.account ?? "no account") + remarks(row)] : []), ...row.cells]);
    part("first-rows").replaceChildren(isChosen ? textTable(["read as", ...headings], cells, column) : textTable(headings, cells));
    for (const [number, line] of [...part("first-rows").querySelectorAll("tbody tr")].entries()) {
      line.classList.toggle("marked", isChosen && Boolean(rows[number].refused || rows[number].contacted));
    }
    const [onX, onBluesky] = [byPlatform.x, byPlatform.bluesky].map(count => (isChosen ? Math.round((count ?? 0) * scale) : 0));
    const about = scale > 1 ? "about " : "";
    this.#hasBluesky = onBluesky > 0;
    this.#showCost(onX, about);
    const isNew = part("preview").hidden;
    part("preview").hidden = false;
    if (isNew) reveal("preview");
    if (!isChosen) return this.#say("It is not clear which column has the accounts. Please choose it.", "waiting");
    if (preview.fault) return this.#say(inWordsOfForm(preview.fault), "failed");
    const counts = [
      onBluesky > 0 ? `${about}${counted(onBluesky, "account")} on Bluesky` : "",
      onX > 0 ? `${about}${counted(onX, "account")} on X` : "",
    ];
    this.#say(`The column “${isolated(headings[column - 1])}” names ${counts.filter(Boolean).join(" and ") || "no account"}.`);
  }

  /** Fills an empty field with the senders of an answer table, once. Returns a sentence about them. @param {string[]} senders @returns {string} */
  #takeSenders(senders) {
    const names = senders.join(", ");
    if (typedSenders().length === 0 && this.#sendersOfFile !== names) input("senders").value = this.#sendersOfFile = names;
    return `The column “via” says that this table was checked for ${names}. The new answers are for the account under “Who will write?”.`;
  }

  /** Asks first if the file lacks rows of the dataset. @param {File} file @param {string} name @param {number} rows The dataset's. @returns {Promise<boolean>} */
  async #mayReplace(file, name, rows) {
    const options = this.#options(this.#column.value);
    options.set("replaces", name);
    const { removedRows } = await call("POST", `/v1/dataset-previews?${queryText(options)}`, { body: file });
    if (removedRows === 0) return true;
    const question = `This removes ${number(removedRows)} of the dataset's ${counted(rows, "row")}, which the file does not have.`;
    const advice = "Their cells in your own columns are lost. To keep them, download all rows and correct that file.";
    return ask(question, `Remove ${counted(removedRows, "row")}`, element("p", {}, advice));
  }

  /** @param {number} accounts Those on X. @param {string} about @returns {void} */
  #showCost(accounts, about) {
    const dollars = (/** @type {number} */ count) => `${((count * Number(part("cost").dataset.cents)) / 100).toFixed(2)} USD`;
    part("cost").hidden = accounts === 0;
    input("agreed").required = accounts > 0;
    part("price").textContent =
      `X charges ${dollars(1)} for each account that is read: ${about}${dollars(accounts)} for these. ` +
      `Follows and followers cost far more, because each account in a list is charged too: ${dollars(1000)} for one list of 1,000.`;
  }

  /** @param {string} text @param {string} [state] @returns {void} */
  #say(text, state = "") {
    part("reading").dataset.state = state;
    part("reading").textContent = text;
    if (text) reveal("reading");
  }

  /** @param {string} name A dataset's. @param {boolean} hasBluesky @returns {Promise<void>} */
  async #open(name, hasBluesky) {
    await prepareToLeave();
    isAskedToCheck.set(hasBluesky && this.#setting.nodeWorks !== "true");
    location.assign(`/dashboard/datasets/${name}`);
  }

  /** @returns {Promise<void>} */
  async start() {
    const questions = new FormData(find("upload-form", HTMLFormElement)).getAll("ask");
    const file = this.#source?.file;
    if (part("preview").hidden || !file) return;
    if (questions.length === 0) return this.#say("Please choose at least one question.", "failed");
    const { replaces } = this.#setting;
    const options = this.#options(this.#column.value);
    options.set("ask", questions.join(","));
    options.set("title", input("title").value);
    if (input("details").checked) options.set("details", "true");
    const senders = typedSenders().join(",");
    // A corrected file keeps the senders that it does not set, even if their names have passed to others since.
    const hasNewSenders = replaces ? input("senders").value !== input("senders").defaultValue : senders && this.#hasBluesky;
    if (hasNewSenders) options.set("from", senders || "none");
    // Otherwise the node would take the places that it remembers.
    for (const [id, name] of Object.entries({ refused: "refused", "contacted-column": "contactedColumn" })) {
      if (part(id).dataset.chosen && !options.has(name)) options.set(name, "none");
    }
    const { groups, optedOut } = this.#source ?? {};
    if (groups) options.set("source", groups.map(group => group.address).join(" "));
    if (groups) options.set("optedOut", String(optedOut));
    try {
      if (replaces) {
        options.set("replace", "true");
        this.#say("Comparing the rows…", "waiting");
        const { about, rows } = await call("GET", `/v1/datasets/${replaces}`);
        if (!(await this.#mayReplace(file, replaces, rows))) return this.#say("The dataset stays as it is.");
        options.set("about", about);
      }
      this.#say("Adding the rows. Please keep this page open.", "waiting");
      if (groups && groups.length > 1) options.set("sourceTitles", groups.map(group => group.title).join("; "));
      // Without the titles, a volunteer looks them up.
      if (queryText(options).length > longestQuery) options.delete("sourceTitles");
      const name = replaces || (await freeName(input("title").value));
      const say = (/** @type {string} */ text) => this.#say(text, "waiting");
      await callAsJob("PUT", `/v1/datasets/${name}?${queryText(options)}`, file, "Adding the rows", say);
      await this.#open(name, this.#hasBluesky);
    } catch (error) {
      // The preview has seen only the beginning of a large file.
      this.#sayRefusal(error);
    }
  }
}

/** @param {HTMLElement} section @returns {void} */
export function enableUpload(section) {
  const form = new UploadForm(section.dataset);
  input("file").addEventListener("change", () => form.takeFile());
  if (!section.dataset.replaces && !part("writers").hidden) rememberSenders();
  on(part("followers"), "click", () => form.takeFollowers());
  input("senders").addEventListener("keydown", event => {
    if (event.key !== "Enter" || !part("preview").hidden) return;
    // The form would be sent, with nothing in it yet.
    event.preventDefault();
    part("followers").click();
  });
  part("read").addEventListener("click", () => form.takePasted());
  part("pasted").addEventListener("input", event => {
    if (event instanceof InputEvent && ["insertFromPaste", "insertFromDrop"].includes(event.inputType)) form.takePasted();
    else form.forget();
  });
  for (const id of ["sheet", "sheet-name", "header-row", "encoding"]) part(id).addEventListener("change", () => form.preview(""));
  for (const id of ["column", "id-column"]) {
    part(id).addEventListener("change", () => form.preview(find("column", HTMLSelectElement).value));
  }
  // Only a list of people to write to needs an answer about its records.
  part("questions").addEventListener("change", ({ target }) => {
    if (target instanceof HTMLInputElement && target.value === "dm") form.preview(find("column", HTMLSelectElement).value, false);
  });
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
