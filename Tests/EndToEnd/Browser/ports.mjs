// Ports for the programs that a journey starts. They lie below those that the system hands out, so no other test gets one by chance.

import { once } from "node:events";
import { createServer } from "node:net";

// The Swift tests use the ports below and above these.
const [lowest, highest] = [30_200, 30_999];
const blockSize = 10;

/** A server that holds the port, or null if the port is in use. */
async function hold(port) {
  const server = createServer().unref();
  try {
    await once(server.listen(port, "127.0.0.1"), "listening");
    return server;
  } catch (error) {
    if (error.code !== "EADDRINUSE") throw error;
    return null;
  }
}

/** The first port of a block stays held until the journey ends, which keeps other journeys out of that block. */
export async function freePorts(count) {
  if (count >= blockSize) throw new Error(`a block has only ${blockSize - 1} ports`);
  for (let first = lowest; first < highest; first += blockSize) {
    if (!(await hold(first))) continue;
    const ports = Array.from({ length: count }, (_, index) => first + 1 + index);
    const probes = await Promise.all(ports.map(hold));
    for (const probe of probes) probe?.close();
    if (!probes.includes(null)) return ports;
  }
  throw new Error(`no free ports between ${lowest} and ${highest}`);
}
