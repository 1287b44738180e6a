import type { RegisterCall, Suite } from "@coterie/simulation";
import { withClients } from "./clients.ts";
import type { Member } from "./member.ts";
import { suite as members } from "./store-registers.suite.ts";

/** Each key is linearizable through gateways. */
export const suite: Suite<Member, RegisterCall> = withClients("store-clients-registers", members);
