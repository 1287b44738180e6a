// An application that uses `openCluster`, and lets the suite call it over HTTP.
import { once } from "node:events";
import { createServer } from "node:http";
import { type ClusterOptions, openCluster, recoverCluster } from "@coterie/cluster";
import { adoptFolder } from "@coterie/host";

async function serve(port: number, options: ClusterOptions): Promise<void> {
  let answer: ((path: string, argument: string) => unknown) | undefined;
  const server = createServer(async (request, response) => {
    const [, path, argument] = request.url!.split("/");
    try {
      if (path === "livez") return response.end();
      if (!answer) throw new Error("openCluster has not resolved yet.");
      const result = await answer(path, argument);
      response.end(typeof result === "string" ? result : JSON.stringify(result));
    } catch (error) {
      response.writeHead(503).end((error as Error).message);
    }
  });
  await once(server.listen(port, "127.0.0.1"), "listening");

  const cluster = await openCluster(options);
  process.once("SIGTERM", () => {
    server.close().closeAllConnections();
    void cluster.close();
  });
  const wait = { timeoutMs: 2_000 };
  const routes = {
    readyz: () => cluster.store(wait).then(() => cluster.ready(wait)),
    metrics: () => cluster.prometheus(),
    groups: () => cluster.status().groups,
    write: async (value: string) => (await cluster.store(wait)).put(value, value, wait),
    read: async () =>
      Array.fromAsync((await cluster.store(wait)).entries({ prefix: "value" }), ({ value }) => value),
    remove: (id: string) => cluster.remove(id),
  };
  answer = (path, argument) => routes[path](argument);
}

const [command, argument] = process.argv.slice(2);
const { port, ...options } = command === "adopt" ? { directory: argument } : JSON.parse(argument);
try {
  if (command === "recover") console.log(await recoverCluster(options));
  else if (command === "adopt") await adoptFolder(options.directory);
  else await serve(port, options);
} catch (error) {
  console.error((error as Error).message);
  process.exit(1);
}
