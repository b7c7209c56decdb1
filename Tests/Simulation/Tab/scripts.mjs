// The pages' own scripts, as modules of Node.js.

import { setMaxListeners } from "node:events";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";

export const assets = new URL("../../../Sources/Server/Pages/Assets/", import.meta.url);

// The scripts import each other from one folder, as the node serves them. Node.js takes them for modules only beside such a file.
const folder = mkdtempSync(`${tmpdir()}/dmcheck-tab-`);
for (const part of ["Console", "Shared", "Volunteer"]) cpSync(new URL(part, assets), folder, { recursive: true });
writeFileSync(`${folder}/package.json`, '{"type": "module"}');
process.on("exit", () => rmSync(folder, { recursive: true }));

// Every sleeper listens for the stop.
setMaxListeners(0);

export const script = name => import(`${folder}/${name}.js`);
