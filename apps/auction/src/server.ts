// One of the three processes. The variables COTERIE_* describe the cluster.
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { openCluster } from "@coterie/cluster";
import { isRebound } from "@coterie/node-kit/web-server";
import { serveObjects } from "@coterie/objects/gateway";
import { build } from "esbuild";
import { definitions } from "./auction.ts";

process.once("disconnect", () => process.exit());
const addresses = process.argv.slice(2); // This process's address is first.
const { outputFiles } = await build({
  entryPoints: [`${import.meta.dirname}/page/main.ts`],
  define: { ADDRESSES: JSON.stringify(addresses) },
  conditions: ["@coterie/source"],
  bundle: true,
  write: false,
});
const page = await readFile(`${import.meta.dirname}/page/index.html`);

const cluster = await openCluster();
const gateway = serveObjects(await cluster.objects(definitions), {
  origins: addresses,
  // A real site would verify the token. Here, the token is the user's name, which the page of any site could send.
  authorize: ({ token, request }) =>
    /^.{1,20}$/u.test(token) && !isRebound(request) ? { rights: "write", user: token } : undefined,
});
const server = createServer(({ url }, response) => {
  const [type, body] = url === "/main.js" ? ["javascript", outputFiles[0]!.text] : ["html", page];
  response.setHeader("content-type", `text/${type}; charset=utf-8`).end(body);
});
server.on("upgrade", gateway.upgrade);
server.listen(Number(new URL(addresses[0]!).port), "127.0.0.1", () =>
  console.log(`${addresses[0]} is ready. To crash it: kill -9 ${process.pid}`),
);
