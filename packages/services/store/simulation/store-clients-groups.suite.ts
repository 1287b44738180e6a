import type { Suite } from "@coterie/simulation";
import { withClients } from "./clients.ts";
import type { Member } from "./member.ts";
import type { Move } from "./moves.ts";
import type { Call } from "./store.suite.ts";
import { suite as members } from "./store-groups.suite.ts";

/** Transactions, watches and leases through gateways, while keys and replicas move. */
export const suite: Suite<Member, Call | Move> = withClients("store-clients-groups", members, 4);
