import { errorText, withoutContext } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/** A peer that this node has refused, or that has refused this node. */
export interface RefusedPeer {
  readonly peer: NodeId;
  readonly address: string;
  /** The reason given by the refusing node. */
  readonly reason: string;
  /** `here`: this node has refused the peer. `there`: the peer has refused this node. */
  readonly by: "here" | "there";
  /** Set if the peer is refused because it runs Coterie 1.x. */
  readonly isOutdated?: true;
}

/** Called once for each refused peer, and again when the reason changes. */
export type RefusedListener = (refused: RefusedPeer) => void;

/** The default listener. It emits a process warning. */
export function warnOfRefusal({ peer, address, reason, by }: RefusedPeer): void {
  const who = `"${peer}" at ${address}`;
  const text = by === "here" ? `${who} is refused: ${reason}` : `${who} refuses this node: ${reason}`;
  emitWarning(text, "CoterieRefusedWarning");
}

const rememberedMax = 10_000;

/** Reports each refused peer once, even if it retries. If both ends refuse each other, only the first reason is reported. */
export class RefusedPeers {
  readonly #reported = new Map<NodeId, RefusedPeer>();
  /** Kept apart, because such a refusal must not hide what the peer says after its upgrade. */
  readonly #outdated = new Map<NodeId, RefusedPeer>();
  readonly #listener: RefusedListener;

  constructor(listener: RefusedListener = warnOfRefusal) {
    this.#listener = listener;
  }

  refuse(refused: RefusedPeer): void {
    const reported = refused.isOutdated ? this.#outdated : this.#reported;
    const last = reported.get(refused.peer);
    if (last !== undefined && (last.by !== refused.by || last.reason === refused.reason)) return;
    if (last === undefined && reported.size >= rememberedMax) return;
    reported.set(refused.peer, refused);
    try {
      withoutContext(() => this.#listener(refused));
    } catch (error) {
      emitWarning(`onRefused threw: ${errorText(error)}`, "CoterieRefusedWarning");
    }
  }

  /** The given end has admitted the peer, so a later refusal is reported again. */
  admit(peer: NodeId, by: RefusedPeer["by"]): void {
    this.#outdated.delete(peer);
    if (this.#reported.get(peer)?.by === by) this.#reported.delete(peer);
  }
}
