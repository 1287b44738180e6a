import type { Cancel, NodeId } from "@coterie/ports";
import type { Questions } from "./questions.ts";

const groupsPerQuestion = 512;
/** An objection ends when the peer opens or destroys its group, of which it tells nobody. */
const askAgainMs = 500;

/** One call of `askPeers`. */
export interface Inquiry {
  readonly name: string;
  /** The peers that have not consented, and whether each has objected. */
  readonly awaited: Map<NodeId, boolean>;
  /** Whether a peer has objected since all were last asked. */
  wasRefused: boolean;
  /** Called when no peer is awaited any more. */
  readonly consented: () => void;
}

interface Line {
  readonly queued: Set<Inquiry>;
  readonly refused: Set<Inquiry>;
  asked: { readonly inquiries: readonly Inquiry[]; readonly cancel: Cancel } | undefined;
}

/** Asks peers whether they object to groups. Each peer has one question at a time, for many groups. */
export class Objections {
  readonly #questions: Questions;
  readonly #lines: Map<NodeId, Line> = new Map();
  #askAgainAt = Number.POSITIVE_INFINITY;

  constructor(questions: Questions) {
    this.#questions = questions;
  }

  get deadline(): number {
    return this.#askAgainAt;
  }

  add(inquiry: Inquiry, peer: NodeId): void {
    if (!this.#lines.has(peer))
      this.#lines.set(peer, { queued: new Set(), refused: new Set(), asked: undefined });
    this.#lines.get(peer)!.queued.add(inquiry);
    inquiry.awaited.set(peer, false);
  }

  remove(inquiry: Inquiry): void {
    for (const peer of inquiry.awaited.keys()) {
      this.#lines.get(peer)?.queued.delete(inquiry);
      this.#lines.get(peer)?.refused.delete(inquiry);
    }
    inquiry.awaited.clear();
  }

  /** Stops waiting for all other hosts. */
  keepOnly(peers: readonly NodeId[]): void {
    for (const [peer, { queued, refused, asked }] of this.#lines) {
      if (peers.includes(peer)) continue;
      this.#lines.delete(peer);
      asked?.cancel();
      for (const inquiry of [...queued, ...refused, ...(asked?.inquiries ?? [])]) consent(inquiry, peer);
    }
  }

  /** Stops waiting for this peer in the chosen inquiries, unless it has objected. */
  skip(peer: NodeId, isChosen: (inquiry: Inquiry) => boolean): void {
    const line = this.#lines.get(peer);
    for (const inquiry of line ? [...line.queued, ...(line.asked?.inquiries ?? [])] : []) {
      if (inquiry.awaited.get(peer) !== false || !isChosen(inquiry)) continue;
      line!.queued.delete(inquiry);
      consent(inquiry, peer);
    }
  }

  /** Asks the questions that are due. */
  flush(now: number): void {
    const asksAgain = now >= this.#askAgainAt;
    if (asksAgain) this.#askAgainAt = Number.POSITIVE_INFINITY;
    for (const [peer, line] of this.#lines) {
      if (asksAgain) {
        for (const inquiry of line.refused) line.queued.add(inquiry);
        line.refused.clear();
      }
      if (line.refused.size > 0) this.#askAgainAt = Math.min(this.#askAgainAt, now + askAgainMs);
      if (line.asked && !line.asked.inquiries.some(({ awaited }) => awaited.has(peer))) {
        line.asked.cancel();
        line.asked = undefined;
      }
      if (line.asked) continue;
      if (line.queued.size > 0) this.#ask(peer, line);
      else if (line.refused.size === 0) this.#lines.delete(peer);
    }
  }

  #ask(peer: NodeId, line: Line): void {
    const inquiries: Inquiry[] = [];
    for (const inquiry of line.queued) {
      line.queued.delete(inquiry);
      if (inquiries.push(inquiry) === groupsPerQuestion) break;
    }
    const cancel = this.#questions.ask(peer, { groups: inquiries.map(({ name }) => name) }, ({ objects }) => {
      line.asked = undefined;
      const refused = new Set(objects);
      inquiries.forEach((inquiry, i) => {
        if (!refused.has(i)) consent(inquiry, peer);
        else if (inquiry.awaited.has(peer)) {
          inquiry.awaited.set(peer, true);
          inquiry.wasRefused = true;
          line.refused.add(inquiry);
        }
      });
    });
    line.asked = { inquiries, cancel };
  }
}

function consent(inquiry: Inquiry, peer: NodeId): void {
  if (inquiry.awaited.delete(peer) && inquiry.awaited.size === 0) inquiry.consented();
}
