// Starts three processes, and starts a killed one again after five seconds.
import { fork } from "node:child_process";

const [port = "7170", directory = "data/auction"] = process.argv.slice(2);
const pages = [0, 1, 2].map((i) => `http://127.0.0.1:${Number(port) + i}`);
const peers = [3, 4, 5].map((i) => `tcp://127.0.0.1:${Number(port) + i}`);

function start(i: number): void {
  const env = { ...process.env, COTERIE_SEEDS: peers.join(), COTERIE_FOUNDERS: "n0,n1,n2" };
  const own = { COTERIE_ID: `n${i}`, COTERIE_LISTEN: peers[i], COTERIE_DATA: `${directory}/n${i}` };
  const addresses = [...pages.slice(i), ...pages.slice(0, i)];
  fork(`${import.meta.dirname}/server.ts`, addresses, { env: { ...env, ...own } }).on("exit", (code) => {
    if (code) process.exit(code);
    console.log(`${pages[i]} has stopped. It starts again in five seconds.`);
    setTimeout(start, 5_000, i);
  });
}
for (const i of pages.keys()) start(i);
