import { Server } from "node:net";
import { openCluster } from "@coterie/cluster";
import express from "express";

const cluster = await openCluster();
const tasks = await cluster.tasks();
// pm2 starts the process again.
cluster.host.failed.addEventListener("abort", () => process.exit(1));

// Replace this with your own work.
await tasks.work("email", ({ input }) => `Sent to ${input.to}`);

const app = express().use(express.json());

app.post("/emails", async (req, res) => {
  res.status(202).json({ id: await tasks.add("email", { to: String(req.body?.to) }) });
});

app.get("/emails/:id", async (req, res) => {
  const id = Number(req.params.id);
  const job = Number.isSafeInteger(id) && id > 0 ? await tasks.get("email", id) : null;
  if (job === null) res.sendStatus(404);
  else res.json({ status: job.status, output: job.output });
});

const server = app.listen(process.env.PORT ?? 3000, "127.0.0.1", (error) => {
  if (error) throw error;
  process.send?.("ready");
});

// Finish open requests first, and then running jobs. pm2 sends SIGINT.
for (const signal of ["SIGINT", "SIGTERM"])
  process.once(signal, () => {
    // server.close() would cut connections whose request is on its way.
    Server.prototype.close.call(server, () => cluster.close().then(() => process.exit()));
    setInterval(() => server.closeIdleConnections(), 1_000);
  });
