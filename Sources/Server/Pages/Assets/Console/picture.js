// The picture of a network, with its controls. `NetworkFile.swift` joins this file and its imports into one script, so each
// import stands on one line, and the three files share no name.

import { layOut } from "./layout.js";
import { canWriteWords, counted, isolated, profileLink, verdictWords } from "./words.js";

/**
 * @typedef {{ name: string, accountID?: string, verdict?: string, canWrite?: string, followers?: number, hasSkippedList?: boolean,
 *   followedBy: number, cells?: string[] }} Account
 * @typedef {{ title: string, accounts: number, follows: number, unreadLists: number, unsettled: number, columns: string[], nodes: Account[],
 *   edges: number[], inside: Account[], outside: Account[] }} Network
 */

// Paul Tol's and Okabe and Ito's colours, which most colour-blind people can tell apart, on light and on dark.
const palette = ["#009e73", "#e69f00", "#3a8fd6", "#cc79a7", "#d55e00", "#56c8e9", "#9a9a2e", "#8a6fd1", "#a6624a"];
/** What each of them could be called. A party that is named Green must not be drawn in orange. */
const colourNames = [
  "green|teal",
  "amber|orange|yellow|gold",
  "blue",
  "pink|magenta",
  "red|coral",
  "cyan|turquoise",
  "olive",
  "violet|purple",
  "brown",
];
const grey = "#98a19d";
/** Half the width of the picture at its first zoom. */
const half = 500;
const deepestZoom = 24;
/** Lines of one path do not darken each other, so the follows are spread over several. */
const layers = 12;

/**
 * Makes an element. Strings become text nodes.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Partial<HTMLElementTagNameMap[Tag]>} properties @param {(Node | string)[]} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
function html(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** @param {string} tag @param {Record<string, string | number>} attributes @param {(Node | string)[]} children @returns {SVGElement} */
function svg(tag, attributes, ...children) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, String(value));
  // XML forbids control characters.
  made.append(...children.map(child => (typeof child === "string" ? child.replace(/[\p{Cc}\p{Cs}\ufffe\uffff]/gu, " ") : child)));
  return made;
}

/** Gives each value a colour of its own. @param {string[]} values At most one for each colour. @returns {Map<string, string>} */
function coloursOf(values) {
  /** @type {(string | undefined)[]} */
  const owners = [];
  for (const names of colourNames)
    owners.push(values.find(value => !owners.includes(value) && new RegExp(`\\b(${names})s?\\b`, "i").test(value)));
  for (const value of values) if (!owners.includes(value)) owners[owners.indexOf(undefined)] = value;
  return new Map(values.map(value => [value, palette[owners.indexOf(value)]]));
}

export class Picture {
  /** @type {Network} */
  #network = {
    title: "",
    accounts: 0,
    follows: 0,
    unreadLists: 0,
    unsettled: 0,
    columns: [],
    nodes: [],
    edges: [],
    inside: [],
    outside: [],
  };
  /** @type {{ x: number, y: number, radius: number, circle: SVGElement }[]} */
  #dots = [];
  /** @type {{ label: string, colour: string }[]} */
  #key = [];
  /** The accounts that stand out; all if it is empty. @type {Set<number>} */
  #marked = new Set();
  #view = { x: 0, y: 0, zoom: 1 };
  #extent = half;
  #showings = 0;
  #fileName;

  #summary = html("p", { id: "network-summary" });
  #search = html("input", { id: "network-search", type: "search" });
  #colours = html("select", { id: "network-colour" });
  #sizes = html("select", { id: "network-size" });
  #legend = html("ul", { id: "network-legend", className: "legend" });
  #found = html("p", { id: "network-found", role: "status" });
  #ranks = html("div", { className: "ranks" });
  #lines = svg("g", { fill: "none", stroke: grey });
  #ownLines = svg("path", { fill: "none", stroke: "currentColor", "stroke-opacity": 0.55, "vector-effect": "non-scaling-stroke" });
  #circles = svg("g", {});
  #labels = svg("g", { class: "labels", fill: "currentColor", "text-anchor": "middle", "paint-order": "stroke" });
  #canvas = svg("svg", { role: "img", tabindex: 0, class: "canvas" }, this.#lines, this.#ownLines, this.#circles, this.#labels);

  /** @param {HTMLElement} place @param {string} fileName Of the saved picture, without its ending. */
  constructor(place, fileName) {
    this.#fileName = fileName;
    this.#canvas.ariaLabel = "The network is not drawn yet";
    const field = (/** @type {string} */ text, /** @type {HTMLElement} */ control) =>
      html("div", {}, html("label", { htmlFor: control.id }, text), control);
    const button = (/** @type {string} */ id, /** @type {string} */ text, /** @type {() => void} */ onclick) =>
      html("button", { id, type: "button", className: "quiet", onclick }, text);
    const fields = [field("Find an account", this.#search), field("Colour by", this.#colours), field("Size by", this.#sizes)];
    const buttons = html(
      "div",
      { className: "buttons" },
      button("zoom-in", "Zoom in", () => this.#zoomIn()),
      button("zoom-out", "Zoom out", () => this.#move(0, 0, 1 / 1.6)),
      button("save-picture", "Save as SVG", () => this.#save()),
    );
    const drawing = html("div", {}, this.#canvas, this.#legend, this.#found, buttons);
    place.replaceChildren(
      this.#summary,
      html("div", { className: "fields" }, ...fields),
      html("div", { className: "picture" }, drawing, this.#ranks),
    );
    this.#search.addEventListener("input", () => this.#find());
    for (const choice of [this.#colours, this.#sizes]) choice.addEventListener("change", () => this.#paint());
    this.#enableMoving();
    new ResizeObserver(() => this.#frame()).observe(this.#canvas);
  }

  /** @param {string} text @returns {void} */
  say(text) {
    this.#summary.textContent = text;
  }

  /** @param {Network} network @returns {Promise<void>} */
  async show(network) {
    const showing = ++this.#showings;
    const { x, y } = await layOut(network.nodes.length, network.edges);
    if (showing !== this.#showings) return;
    this.#network = network;
    this.#dots = network.nodes.map(({ name }, node) => {
      const [cx, cy] = [x[node], y[node]].map(value => Math.round(value * half * 10) / 10);
      const circle = svg("circle", { cx, cy }, svg("title", {}, name));
      circle.addEventListener("click", () => this.#choose(name));
      return { x: cx, y: cy, radius: 0, circle };
    });
    this.#extent = 1.1 * Math.max(half / 2, ...this.#dots.flatMap(dot => [Math.abs(dot.x), Math.abs(dot.y)]));
    // The best connected come first, and lie on top.
    this.#circles.replaceChildren(...this.#dots.map(dot => dot.circle).reverse());
    const opacity = Math.max(0.05, Math.min(0.7, 12 / Math.sqrt(network.edges.length))).toFixed(2);
    const layer = (/** @type {unknown} */ _, /** @type {number} */ number) =>
      svg("path", { d: this.#path(edge => edge % layers === number), "stroke-opacity": opacity, "vector-effect": "non-scaling-stroke" });
    this.#lines.replaceChildren(...Array.from({ length: layers }, layer));
    this.#describe();
    this.#paint();
    this.#find();
  }

  /** @param {(edge: number, source: number, target: number) => boolean} keeps @returns {string} */
  #path(keeps) {
    const { edges } = this.#network;
    let path = "";
    for (let end = 0; end < edges.length; end += 2) {
      const [from, to] = [this.#dots[edges[end]], this.#dots[edges[end + 1]]];
      if (keeps(end / 2, edges[end], edges[end + 1])) path += `M${from.x} ${from.y}L${to.x} ${to.y}`;
    }
    return path;
  }

  /** @returns {void} */
  #describe() {
    const { accounts, follows, unreadLists, unsettled, nodes, edges, columns, inside, outside } = this.#network;
    const drawn = counted(edges.length / 2, "follow");
    const sentences = [
      `${counted(accounts, "account")}, with ${counted(follows, "follow")} among them.`,
      nodes.length < accounts ? `Only the ${counted(nodes.length, "best connected account")} are drawn, with ${drawn}.` : "",
      nodes.length === accounts && edges.length / 2 < follows ? `Only ${drawn} are drawn.` : "",
      unreadLists > 0 ? `Follows may be missing: ${counted(unreadLists, "account is", "accounts are")} not fully read.` : "",
      unsettled > 0 ? `${counted(unsettled, "answer is", "answers are")} unconfirmed, conditional or made up.` : "",
    ];
    this.say(sentences.filter(Boolean).join(" "));
    this.#canvas.ariaLabel = `${this.#summary.textContent} The arrow keys move the picture.`;

    const offer = (/** @type {HTMLSelectElement} */ select, /** @type {string[][]} */ choices) => {
      const chosen = select.selectedOptions[0]?.dataset.name;
      const options = choices.map(([name, value]) => {
        const option = new Option(name, value, false, name === chosen);
        // A translator changes the text, and a column's value changes with its place.
        option.dataset.name = name;
        return option;
      });
      select.replaceChildren(...options);
    };
    const answers = nodes.some(node => node.canWrite)
      ? [
          ["Whom you can write to", "canWrite"],
          ["Answer for a stranger", "verdict"],
        ]
      : [["Answer", "verdict"]];
    offer(this.#colours, [...answers, ...columns.map((heading, column) => [heading, String(column)])]);
    const hasCounts = nodes.some(node => node.followers !== undefined);
    offer(this.#sizes, [...(hasCounts ? [["All followers", "followers"]] : []), ["Followers in this list", "followedBy"]]);

    const ranking = (/** @type {string} */ id, /** @type {string} */ title, /** @type {Account[]} */ ranked) => {
      const items = ranked.map(({ name, accountID, followedBy }) =>
        html("li", {}, profileLink(name, name, accountID), html("span", {}, followedBy.toLocaleString("en"))),
      );
      return html(
        "div",
        { id },
        html("h3", {}, title),
        items.length > 0 ? html("ol", {}, ...items) : html("p", { className: "none" }, "None is known."),
      );
    };
    this.#ranks.replaceChildren(
      ranking("inside", "Most followed inside the list", inside),
      ranking("outside", "Most followed outside the list", outside),
      html("p", { className: "note" }, "The numbers count followers among the list's own accounts."),
    );
  }

  /** Sets the colours and the sizes. @returns {void} */
  #paint() {
    const { nodes } = this.#network;
    const by = this.#colours.value;
    const words = { verdict: verdictWords, canWrite: canWriteWords }[by];
    const values = nodes.map(node => (by === "verdict" || by === "canWrite" ? node[by] : node.cells?.[Number(by)]) ?? "");
    /** @type {Map<string, number>} */
    const counts = new Map();
    for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
    const largestFirst = [...counts].sort((one, other) => other[1] - one[1]).map(([value]) => value);
    const colours = coloursOf((words ? Object.keys(words) : largestFirst).filter(Boolean).slice(0, palette.length));
    this.#key = [...colours]
      .filter(([value]) => counts.has(value))
      .map(([value, colour]) => ({ label: `${words?.[value] ?? isolated(value)} (${counts.get(value)})`, colour }));
    const others = values.filter(value => !colours.has(value)).length;
    if (others > 0) this.#key.push({ label: `${words?.[""] ?? "Other or empty"} (${others})`, colour: grey });
    const swatch = (/** @type {string} */ fill) =>
      svg("svg", { viewBox: "-1 -1 2 2", "aria-hidden": "true" }, svg("circle", { r: 1, fill }));
    this.#legend.replaceChildren(...this.#key.map(({ label, colour }) => html("li", {}, swatch(colour), label)));

    // A list that was skipped is longer than all that were read.
    const most = Math.max(0, ...nodes.map(node => node.followers ?? 0));
    const sizes = nodes.map(node =>
      this.#sizes.value === "followers" ? (node.followers ?? (node.hasSkippedList ? most : 0)) : node.followedBy,
    );
    const [largest, unit] = [Math.max(1, ...sizes), Math.min(9, 22 / nodes.length ** 0.27)];
    for (const [node, dot] of this.#dots.entries()) {
      dot.radius = unit * (0.9 + 3 * Math.sqrt(sizes[node] / largest));
      dot.circle.setAttribute("fill", colours.get(values[node]) ?? grey);
    }
    this.#frame();
  }

  /** @param {string} name @returns {void} */
  #choose(name) {
    this.#search.value = this.#search.value === name ? "" : name;
    this.#find();
  }

  /** Marks the accounts that are searched for. A single one is shown with its follows. @returns {void} */
  #find() {
    const { nodes, edges } = this.#network;
    const text = this.#search.value.trim().replace(/^@/, "").toLowerCase();
    const exact = nodes.findIndex(node => node.name === text);
    const matches = exact >= 0 ? [exact] : [...nodes.keys()].filter(node => text && nodes[node].name.includes(text));
    const only = matches.length === 1 ? matches[0] : -1;
    this.#marked = new Set([...matches, ...edges.filter((_, end) => edges[end ^ 1] === only)]);
    this.#ownLines.setAttribute("d", only < 0 ? "" : this.#path((_, source, target) => source === only || target === only));
    // Many follows would hide the accounts.
    const strength = Math.min(1, 110 / Math.sqrt(edges.length)) * (matches.length > 0 ? 0.3 : 1);
    this.#lines.setAttribute("opacity", strength.toFixed(2));
    for (const [node, { circle }] of this.#dots.entries()) {
      circle.setAttribute("fill-opacity", matches.length === 0 || this.#marked.has(node) ? "1" : "0.15");
    }
    if (only >= 0) {
      const { name, accountID, verdict = "", canWrite, followedBy, followers } = nodes[only];
      const all = followers === undefined ? "" : `, and by at least ${followers.toLocaleString("en")} in all`;
      this.#found.replaceChildren(
        profileLink(name, name, accountID),
        `: ${canWrite ? canWriteWords[canWrite] : verdictWords[verdict]}. Followed by ${followedBy} in this list${all}.`,
      );
      if (this.#view.zoom > 1) Object.assign(this.#view, { x: this.#dots[only].x, y: this.#dots[only].y });
    } else {
      this.#found.textContent = text ? `${counted(matches.length, "drawn account matches", "drawn accounts match")}.` : "";
    }
    this.#frame();
  }

  /** The picture's units in one pixel. @returns {number} */
  get #pixel() {
    const { width, height } = this.#canvas.getBoundingClientRect();
    return (2 * this.#extent) / this.#view.zoom / (Math.min(width, height) || 600);
  }

  /** Shows the part that is in view, with as many names as have room. @returns {void} */
  #frame() {
    const { x, y, zoom } = this.#view;
    const [reach, pixel] = [this.#extent / zoom, this.#pixel];
    this.#canvas.setAttribute("viewBox", `${x - reach} ${y - reach} ${2 * reach} ${2 * reach}`);
    for (const { circle, radius } of this.#dots) circle.setAttribute("r", (radius / Math.sqrt(zoom)).toFixed(2));
    const bySize = [...this.#dots.keys()].sort((one, other) => this.#dots[other].radius - this.#dots[one].radius);
    const [first, ...rest] = this.#marked;
    /** @type {{ x: number, y: number, width: number, text: string }[]} */
    const labels = [];
    for (const node of first === undefined ? bySize : [first, ...rest]) {
      const dot = this.#dots[node];
      const text = this.#network.nodes[node].name.replace(/\.bsky\.social$/, "");
      const label = { x: dot.x, y: dot.y - dot.radius / Math.sqrt(zoom) - 3 * pixel, width: 7 * pixel * text.length, text };
      const overlaps = (/** @type {typeof label} */ other) =>
        Math.abs(other.x - label.x) < (other.width + label.width) / 2 && Math.abs(other.y - label.y) < 16 * pixel;
      if (Math.abs(dot.x - x) + label.width / 2 < reach && Math.abs(dot.y - y) < reach && !labels.some(overlaps)) labels.push(label);
      if (labels.length >= Math.min(80, 10 * zoom)) break;
    }
    this.#labels.setAttribute("font-size", String(12 * pixel));
    this.#labels.setAttribute("stroke-width", String(3 * pixel));
    this.#labels.replaceChildren(...labels.map(label => svg("text", { x: label.x, y: label.y }, label.text)));
  }

  /** @param {number} right @param {number} down In pixels. @param {number} [factor] Of the zoom. @returns {void} */
  #move(right, down, factor = 1) {
    const pixel = this.#pixel;
    const zoom = Math.max(1, Math.min(deepestZoom, this.#view.zoom * factor));
    const room = this.#extent * (1 - 1 / zoom);
    const within = (/** @type {number} */ value) => Math.max(-room, Math.min(room, value));
    this.#view = { x: within(this.#view.x + right * pixel), y: within(this.#view.y + down * pixel), zoom };
    // A finger scrolls the page until there is something to move.
    this.#canvas.classList.toggle("zoomed", zoom > 1);
    this.#frame();
  }

  /** Towards the account that was found, if there is one. @returns {void} */
  #zoomIn() {
    const [found] = this.#marked;
    if (found !== undefined) Object.assign(this.#view, { x: this.#dots[found].x, y: this.#dots[found].y });
    this.#move(0, 0, 1.6);
  }

  /** @returns {void} */
  #enableMoving() {
    const canvas = this.#canvas;
    canvas.addEventListener("pointermove", event => event.buttons === 1 && this.#move(-event.movementX, -event.movementY));
    const zoomAt = (/** @type {MouseEvent} */ event, /** @type {number} */ factor) => {
      event.preventDefault();
      const { left, top, width, height } = canvas.getBoundingClientRect();
      const share = 1 - 1 / factor;
      this.#move((event.clientX - left - width / 2) * share, (event.clientY - top - height / 2) * share, factor);
    };
    canvas.addEventListener("dblclick", event => zoomAt(event, 2));
    // A pinch on a touch pad comes as a wheel with this key. The wheel alone scrolls the page.
    canvas.addEventListener("wheel", event => event.ctrlKey && zoomAt(event, 2 ** Math.max(-0.5, Math.min(0.5, -event.deltaY / 60))));
    canvas.addEventListener("keydown", event => {
      const step = { ArrowLeft: [-60, 0], ArrowRight: [60, 0], ArrowUp: [0, -60], ArrowDown: [0, 60] }[event.key];
      if (!step) return;
      event.preventDefault();
      this.#move(step[0], step[1]);
    });
  }

  /** Saves what is in view, on white, with its title and its key. @returns {void} */
  #save() {
    const parts = [...this.#canvas.children].map(child => child.cloneNode(true));
    const notes = [
      this.#summary.textContent ?? "",
      `Colour: ${this.#colours.selectedOptions[0]?.text}. Size: ${this.#sizes.selectedOptions[0]?.text}.`,
    ];
    const height = 1100 + 24 * this.#key.length;
    const file = svg(
      "svg",
      { viewBox: `0 0 1000 ${height}`, width: 1000, height, color: "#17231f", "font-family": "sans-serif", "font-size": 14 },
      svg("title", {}, this.#network.title),
      svg("rect", { width: "100%", height: "100%", fill: "#fff" }),
      svg("text", { x: 20, y: 34, "font-size": 22 }, this.#network.title),
      ...notes.map((note, line) => svg("text", { x: 20, y: 56 + 18 * line, "font-size": 12 }, note)),
      svg("svg", { y: 80, width: 1000, height: 1000, viewBox: this.#canvas.getAttribute("viewBox") ?? "" }, ...parts),
      ...this.#key.flatMap(({ label, colour }, line) => [
        svg("circle", { cx: 28, cy: 1095 + 24 * line, r: 7, fill: colour }),
        svg("text", { x: 42, y: 1100 + 24 * line }, label),
      ]),
    );
    file.querySelector(".labels")?.setAttribute("stroke", "#fff");
    const href = URL.createObjectURL(new Blob([new XMLSerializer().serializeToString(file)], { type: "image/svg+xml" }));
    html("a", { href, download: `${this.#fileName}.svg` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  }
}
