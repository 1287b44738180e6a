// Adds a job for each request.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { openCluster } from "@coterie/cluster";

const cluster = await openCluster();
const tasks = await cluster.tasks();

const server = createServer(async (request, response) => {
  if (request.method !== "POST") return response.end("Post an email address.\n");
  try {
    const id = await tasks.add("welcome", { to: await text(request) });
    response.writeHead(202).end(`job ${id}\n`);
  } catch (error) {
    response.writeHead(503).end(`${error.message}\n`);
  }
});
server.listen(process.env.PORT ?? 8080, process.env.HOST ?? "127.0.0.1");

process.once("SIGTERM", () => server.close(() => cluster.close()));
cluster.host.failed.addEventListener("abort", () => process.exit(1));
