import { connect } from "@coterie/client";
import express from "express";

const client = await connect();
const tasks = await client.tasks();
// The client stops for good if its token is revoked, for example.
client.host.failed.addEventListener("abort", () => process.exit(1));

const app = express().use(express.json());

app.post("/emails", async (req, res) => {
  res.status(202).json({ id: await tasks.add("email", { to: String(req.body?.to) }) });
});

const server = app.listen(process.env.PORT ?? 3000, process.env.HOST);

// An idle client lets the process exit once the server has closed.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => server.close());
