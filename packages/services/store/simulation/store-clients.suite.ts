import type { Suite } from "@coterie/simulation";
import { withClients } from "./clients.ts";
import type { Member } from "./member.ts";
import { type Call, suite as members } from "./store.suite.ts";

/** Transactions, watches and leases through gateways. */
export const suite: Suite<Member, Call> = withClients("store-clients", members);
