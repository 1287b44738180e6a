import { errorText } from "@coterie/node-kit";
import { refuseAsync, syncResult } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { InvalidOptionError } from "./errors.ts";

/**
 * How this node came into contact with the peer. `comes`: the peer has connected to this node and asks to be admitted.
 * `admits`: this node has connected to the peer, which has admitted this node. `found`: this node has only asked for the peer's
 * id (`discover`).
 */
export type Encounter = "comes" | "admits" | "found";

/** Lets the application decide which peers to admit. Both ends of a new link exchange greetings before any message. */
export interface Greeting {
  /** Returns the bytes with which this node introduces itself to a peer, at most 1,024. Called for each new link. */
  say(): Uint8Array;
  /**
   * Returns `undefined` to admit the peer, or the reason for refusing it. The peer gets the reason, and may connect again
   * later. `said` is the result of the peer's `say`, or undefined if the peer has no greeting. `address` is the one that this
   * node has dialed, or else the one that the peer announces.
   */
  judge(peer: NodeId, said: Uint8Array | undefined, how: Encounter, address?: string): string | undefined;
}

const greetingBytesMax = 1_024;

/** Throws `InvalidOptionError`. */
export function refuseAsyncGreeting(greeting: Greeting | undefined): void {
  refuseAsync("greeting.say", greeting?.say, InvalidOptionError);
  refuseAsync("greeting.judge", greeting?.judge, InvalidOptionError);
}

/** Returns this node's greeting. Throws `InvalidOptionError` if the greeting is too long. */
export function greetingOf(greeting: Greeting | undefined): Uint8Array | undefined {
  const said = syncResult("greeting.say", greeting?.say(), InvalidOptionError);
  if (typeof said === "string")
    throw new InvalidOptionError(
      "greeting.say must return bytes. Convert text with new TextEncoder().encode(text).",
    );
  if (said !== undefined && said.length > greetingBytesMax)
    throw new InvalidOptionError(
      `greeting.say() returned ${said.length} bytes: return at most ${greetingBytesMax}`,
    );
  return said;
}

/** Returns the reason for refusing the peer, or undefined to admit it. If `judge` throws, the peer is refused. */
export function judge(
  greeting: Greeting | undefined,
  peer: NodeId,
  said: Uint8Array | undefined,
  how: Encounter,
  address: string,
): string | undefined {
  try {
    const reason = syncResult(
      "greeting.judge",
      greeting?.judge(peer, said, how, address),
      InvalidOptionError,
    );
    if (typeof reason !== "boolean" && reason !== null) return reason;
    return `greeting.judge returned ${reason}: return undefined to admit a peer, or the reason for refusing it`;
  } catch (error) {
    return `its greeting cannot be checked: ${errorText(error)}`;
  }
}
