import type { RegisterCall, Suite } from "@coterie/simulation";
import { withClients } from "./clients.ts";
import type { Member } from "./member.ts";
import type { Move } from "./moves.ts";
import { suite as members } from "./store-groups-registers.suite.ts";

/** Each key is linearizable through gateways, while keys and replicas move. */
export const suite: Suite<Member, RegisterCall | Move> = withClients(
  "store-clients-groups-registers",
  members,
  4,
);
