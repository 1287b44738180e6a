// An empty folder with `founds: true` cannot know whether the cluster is new. So it only claims to be a founder, with a random mark.
// It is one once every other node has met it before any other folder of its id, and before that node had data.
import { errorText, sleep, within } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError } from "../errors.ts";
import type { Link } from "../link.ts";
import { quickCall } from "../methods.ts";
import type { Copy, Entry } from "./copy.ts";

/** How long a call waits for the outcome of a claim, unless its caller says otherwise. */
const claimMs = 10_000;

export function claimingCopy(addresses: Readonly<Record<NodeId, string>>, mark: number): Copy {
  const founders = Object.keys(addresses).sort();
  const nodes = founders.map((id): Entry => ({ id, address: addresses[id]!, state: "member" }));
  return { founders, nodes, isFounder: false, hasData: false, mark };
}

export const isClaiming = ({ mark, isFounder }: Copy): boolean => mark !== undefined && !isFounder;

export function noteFolder(own: Copy, id: NodeId, { mark }: Copy): void {
  if (own.hasData || own.met?.some(([known]) => known === id)) return;
  own.met = [...(own.met ?? []), [id, mark ?? null]];
}

/** What a claim needs of the roster. */
export interface Claimant {
  readonly peers: () => NodeId[];
  /** Sends this folder's copy, and returns the answer. */
  ask(peer: NodeId): Promise<Copy>;
  /** Stores the outcome. `refusal` is the answer that shows that the cluster has begun without this folder. */
  end(refusal?: Copy): Promise<void>;
}

export class Claim {
  readonly #link: Link;
  readonly #claimant: Claimant;
  readonly #supporters: Set<NodeId> = new Set();
  /** Why the other peers have not answered. */
  readonly #reasons: Map<NodeId, string> = new Map();
  readonly #ended: PromiseWithResolvers<void> = Promise.withResolvers();
  #hasEnded = false;

  constructor(link: Link, claimant: Claimant) {
    this.#link = link;
    this.#claimant = claimant;
  }

  get missing(): NodeId[] {
    return this.#claimant.peers().filter((peer) => !this.#supporters.has(peer));
  }

  /** Asks the peers until the claim has ended. Rejects when the stack closes. */
  async run(mark: number): Promise<void> {
    const { host, closed } = this.#link;
    const ask = async (peer: NodeId): Promise<void> => {
      const answer = await this.#claimant.ask(peer);
      if (answer.met?.some(([id, noted]) => id === host.id && noted === mark)) this.#supporters.add(peer);
      else await this.#end(answer);
    };
    for (; !this.#hasEnded; await sleep(host.clock, quickCall.retryMs, closed)) {
      const note = (peer: NodeId) => (error: unknown) => this.#reasons.set(peer, errorText(error));
      await Promise.all(this.missing.map((peer) => ask(peer).catch(note(peer))));
      // A peer that the host refuses may hold the cluster's data.
      if (this.missing.length === 0 && host.foundingObstacle?.() === undefined) await this.#end();
    }
  }

  async #end(refusal?: Copy): Promise<void> {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    await this.#claimant.end(refusal);
    this.#ended.resolve();
  }

  /** Resolves once the outcome is durable. Throws `MembershipError`, or the signal's reason. */
  async outcome({ signal, timeoutMs = claimMs }: Wait): Promise<void> {
    const { host, closed } = this.#link;
    const timedOut = (): Error => {
      const { missing } = this;
      const reasons = missing.flatMap((peer) => this.#reasons.get(peer) ?? []).join("; ");
      const text = `${host.id} has a new folder, and waits for ${missing.join(", ")}. Start these nodes: they may have the cluster's data, and a new cluster needs all its founders. ${reasons}`;
      return new MembershipError(host.foundingObstacle?.() ?? text.trimEnd());
    };
    const wait = { signal: AbortSignal.any([closed, signal ?? closed]), timeoutMs };
    await within(host.clock, this.#ended.promise, wait, timedOut);
  }
}
