// Places the nodes of a graph, with the forces of ForceAtlas2 (Jacomy et al., 2014): edges pull, and nodes repel each
// other by their degrees. It compares all pairs, which is fast enough for 2,000 nodes. Equal graphs give equal places.

const forceRounds = 160;
const spacingRounds = 30;
const gravity = 0.08;
const goldenAngle = Math.PI * (3 - Math.sqrt(5));

/** @typedef {{ x: Float64Array, y: Float64Array }} Places */

/** @param {Places} places @param {number[]} linked @param {number[]} edges @param {Float64Array} mass @param {number} reach @returns {void} */
function applyForces({ x, y }, linked, edges, mass, reach) {
  const [pushX, pushY] = [new Float64Array(x.length), new Float64Array(x.length)];
  // With this strength, an edge is about one unit long in a graph of any size.
  const repulsion = edges.length / (edges.length + linked.length) ** 2;
  for (let first = 0; first < linked.length; first++) {
    const one = linked[first];
    for (let second = 0; second < first; second++) {
      const other = linked[second];
      const dx = x[one] - x[other];
      const dy = y[one] - y[other];
      const force = (repulsion * mass[one] * mass[other]) / (dx * dx + dy * dy + 1e-6);
      pushX[one] += dx * force;
      pushY[one] += dy * force;
      pushX[other] -= dx * force;
      pushY[other] -= dy * force;
    }
  }
  for (let end = 0; end < edges.length; end++) {
    pushX[edges[end]] += x[edges[end ^ 1]] - x[edges[end]];
    pushY[edges[end]] += y[edges[end ^ 1]] - y[edges[end]];
  }
  for (const node of linked) {
    const [dx, dy] = [pushX[node] / mass[node] - gravity * x[node], pushY[node] / mass[node] - gravity * y[node]];
    const share = Math.min(0.7, reach / Math.hypot(dx, dy));
    x[node] += dx * share;
    y[node] += dy * share;
  }
}

/** Moves nodes apart that are nearer than `gap`. @param {Places} places @param {number} gap @returns {void} */
function keepApart({ x, y }, gap) {
  for (let one = 0; one < x.length; one++) {
    for (let other = 0; other < one; other++) {
      const dx = x[one] - x[other] || 1e-6;
      const dy = y[one] - y[other];
      if (dx * dx + dy * dy >= gap * gap) continue;
      const share = (gap / Math.hypot(dx, dy) - 1) / 2;
      x[one] += dx * share;
      y[one] += dy * share;
      x[other] -= dx * share;
      y[other] -= dy * share;
    }
  }
}

/**
 * Returns places around the origin, within about one unit. Nodes without edges form a ring outside.
 * @param {number} count
 * @param {number[]} edges Pairs of nodes.
 * @returns {Promise<Places>}
 */
export async function layOut(count, edges) {
  const places = { x: new Float64Array(count), y: new Float64Array(count) };
  const put = (/** @type {number} */ node, /** @type {number} */ radius, /** @type {number} */ angle) => {
    [places.x[node], places.y[node]] = [radius * Math.cos(angle), radius * Math.sin(angle)];
  };
  const mass = new Float64Array(count).fill(1);
  for (const node of edges) mass[node]++;
  const linked = [...mass.keys()].filter(node => mass[node] > 1);
  const lone = [...mass.keys()].filter(node => mass[node] === 1);
  let pausedAt = performance.now();
  // The page stays usable meanwhile.
  async function breathe() {
    if (performance.now() - pausedAt < 40 || document.hidden) return;
    await new Promise(resolve => setTimeout(resolve));
    pausedAt = performance.now();
  }

  for (const [index, node] of linked.entries()) put(node, Math.sqrt((index + 1) / linked.length), index * goldenAngle);
  for (let round = 0; round < forceRounds; round++) {
    applyForces(places, linked, edges, mass, 0.4 * (1 - round / forceRounds) ** 2 + 0.002);
    await breathe();
  }
  // A few far nodes must not squeeze all others.
  const radii = linked.map(node => Math.hypot(places.x[node], places.y[node]));
  const usual = radii.toSorted((one, other) => one - other)[Math.floor(0.95 * radii.length)];
  for (const [index, node] of linked.entries()) {
    const radius = radii[index] / usual;
    put(node, 0.8 * (radius < 1 ? radius : 1.12 - 0.12 / radius), Math.atan2(places.y[node], places.x[node]));
  }
  for (const [index, node] of lone.entries()) {
    if (linked.length > 0) put(node, 1, (2 * Math.PI * index) / lone.length);
    else put(node, Math.sqrt((index + 0.5) / count), index * goldenAngle);
  }
  for (let round = 0; round < spacingRounds; round++) {
    keepApart(places, Math.min(0.12, 0.8 / Math.sqrt(count)));
    await breathe();
  }
  return places;
}
