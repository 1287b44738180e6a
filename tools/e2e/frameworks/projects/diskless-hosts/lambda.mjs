import { connect } from "@coterie/client";

// Later invocations reuse the client. It connects again if its connection was closed in between.
const client = await connect({ timeoutMs: 5_000 });
const tasks = await client.tasks();

export async function handler(event) {
  return { id: await tasks.add("email", { to: event.to }) };
}
