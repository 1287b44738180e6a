import { connect } from "@coterie/client";

const client = await connect();
await (await client.tasks()).add("email", { to: "ada@example.com" });
