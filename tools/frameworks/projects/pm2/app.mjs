import { openCluster } from "@coterie/cluster";
import express from "express";

const cluster = await openCluster();
const { tasks, store } = await cluster.services(["tasks", "store"]);
// pm2 starts the process again.
cluster.host.failed.addEventListener("abort", () => process.exit(1));

// Replace this with your own work.
await tasks.work("email", async ({ id, input }) => {
  await store.put(`results/${id}`, `Sent to ${input.to}`);
});

const app = express().use(express.json());

app.post("/emails", async (req, res) => {
  res.status(202).json({ id: await tasks.add("email", { to: String(req.body?.to) }) });
});

app.get("/emails/:id", async (req, res) => {
  const entry = await store.get(`results/${req.params.id}`);
  res.json({ result: entry?.value ?? null });
});

const server = app.listen(process.env.PORT ?? 3000, "127.0.0.1", (error) => {
  if (error) throw error;
  process.send?.("ready");
});

// Finish open requests first, and then running jobs. pm2 sends SIGINT.
for (const signal of ["SIGINT", "SIGTERM"])
  process.once(signal, () => server.close(() => cluster.close().then(() => process.exit())));
