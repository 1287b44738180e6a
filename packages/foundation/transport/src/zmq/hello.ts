import type { NodeId } from "@coterie/ports";
import { Hello } from "../gen/link.ts";
import { greetingOf } from "../greeting.ts";
import type { ZmqSettings } from "../options.ts";
import { keyOf } from "../security/keys.ts";
import type { Proofs } from "../security/proof.ts";
import { question } from "../wire/link-frame.ts";
import { newRoutingId } from "../wire/routing-id.ts";
import { wireVersion } from "../wire/version.ts";

/** What this node tells its peers about itself. */
export interface LocalNode {
  readonly id: NodeId;
  /** Distinguishes this process from the node's earlier and later processes. */
  readonly incarnation: string;
  readonly address: string;
}

/** The socket options and the first message of a new connection. */
export interface OutgoingHello {
  readonly routingId: string;
  readonly serverKey: string | undefined;
  /** The first message. */
  readonly hello: Buffer[];
}

/** Prepares a new connection to a peer. Throws `UnknownKeyError` if its public key is not in `security.peers`. */
export function createHello(
  self: LocalNode,
  { peer: to, lane }: { readonly peer: NodeId; readonly lane: "control" | "bulk" },
  connection: number,
  { security, greeting }: ZmqSettings,
  proofs: Proofs | undefined,
  isReversed = false,
): OutgoingHello {
  const serverKey = security && keyOf(security, to);
  const { id: from, incarnation, address } = self;
  const routingId = newRoutingId();
  const said = greetingOf(greeting);
  const hello = Hello.encode({
    refusedFrom: "",
    from,
    wire: wireVersion,
    incarnation,
    to,
    address,
    bulk: lane === "bulk",
    connection,
    greeting: said,
    progress: true,
    reversible: !isReversed,
  }).finish();
  const parts = [question, Buffer.from(hello)];
  if (serverKey !== undefined && !isReversed) parts.push(...proofs!.all(serverKey, routingId, hello));
  return { routingId, serverKey, hello: parts };
}
