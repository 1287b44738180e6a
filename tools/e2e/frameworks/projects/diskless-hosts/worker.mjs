import { connect } from "@coterie/client";

const client = await connect();
const tasks = await client.tasks();
// The client stops for good if its token is revoked, for example.
client.host.failed.addEventListener("abort", () => process.exit(1));

// Replace this with your own work.
await tasks.work("email", ({ input }) => console.log(`Sent to ${input.to}`), { concurrency: 5 });

// Running jobs may end. Jobs that take too long go to another worker.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => client.close());
