import { createServer } from "node:http";
import { createHost } from "@coterie/host";
import { openStore } from "./store.ts";

const [id = "n1", port = "7301", httpPort = "8301"] = process.argv.slice(2);
const host = await createHost({ id, listen: `tcp://127.0.0.1:${port}`, directory: `data/${id}` });
host.failed.addEventListener("abort", () => {
  throw host.failed.reason;
});
const seeds = [7301, 7302, 7303].map((seed) => `tcp://127.0.0.1:${seed}`);
const store = await openStore(host, seeds);

createServer(async ({ method, url = "" }, response) => {
  const [, key = "", value = ""] = url.split("/");
  try {
    if (method === "PUT") await store.add(key, value);
    if (method === "DELETE") await store.remove(key, value);
    response.end(`${JSON.stringify(await store.values(key))}\n`);
  } catch (error) {
    response.writeHead(503).end(`${error}\n`);
  }
}).listen(Number(httpPort), "127.0.0.1", () => console.log(`${id} is listening`));
