import { emitWarning } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/** How a connection has shown that it speaks another protocol. */
export const foreignSigns = {
  handshake: "its socket is not a ZeroMQ DEALER",
  mechanism: "it has other security settings",
  message: "it has sent a message without a valid Hello",
} as const;

export type ForeignSign = keyof typeof foreignSigns;

/** Warns of the first connection that speaks another protocol. The metrics count the others. */
export class ForeignSockets {
  readonly #node: NodeId;
  #hasWarned = false;

  constructor(node: NodeId) {
    this.#node = node;
  }

  report(sign: ForeignSign): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    emitWarning(
      `Node "${this.#node}" ignores a program that has connected to its port, because ${foreignSigns[sign]}. ` +
        "Check the address and the secret or keys that the program uses. Plain REQ, DEALER, SUB, PUSH and PULL sockets " +
        "cannot talk to a node: follow docs/wire-format.md in @coterie/transport, or start from its examples/python. " +
        "This warning appears only once.",
      "CoterieForeignSocketWarning",
    );
  }
}
