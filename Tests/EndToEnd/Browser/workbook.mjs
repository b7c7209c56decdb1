// Writes small workbooks for the tests to upload.

import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

const main = 'xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"';
const kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const cell = text => `<c t="inlineStr"><is><t>${text.replaceAll("<", "&lt;")}</t></is></c>`;
const row = cells => `<row>${cells.map(cell).join("")}</row>`;

function links(kind, targets) {
  const all = targets.map((target, index) => `<Relationship Id="r${index}" Type="${kinds}/${kind}" Target="${target}"/>`);
  return `<Relationships>${all.join("")}</Relationships>`;
}

/** `sheets` has the rows of each sheet under its name. */
export function writeWorkbook(path, sheets) {
  const names = Object.keys(sheets);
  const targets = names.map(name => `${name}.xml`);
  const entries = names.map((name, index) => `<sheet name="${name}" sheetId="${index + 1}" r:id="r${index}"/>`);
  const files = {
    "_rels/.rels": links("officeDocument", ["xl/workbook.xml"]),
    "xl/_rels/workbook.xml.rels": links("worksheet", targets),
    "xl/workbook.xml": `<workbook ${main} xmlns:r="${kinds}"><sheets>${entries.join("")}</sheets></workbook>`,
  };
  for (const name of names)
    files[`xl/${name}.xml`] = `<worksheet ${main}><sheetData>${sheets[name].map(row).join("")}</sheetData></worksheet>`;
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(`${path}.parts/${name}`), { recursive: true });
    writeFileSync(`${path}.parts/${name}`, text);
  }
  execFileSync("python3", ["-m", "zipfile", "-c", path, "_rels", "xl"], { cwd: `${path}.parts` });
}
