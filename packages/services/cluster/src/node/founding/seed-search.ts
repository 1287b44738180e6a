import { addressesOfSeed } from "@coterie/gossip";
import { endsWithin, type Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** The addresses that a node's seeds give at one moment. */
export interface SeedAddresses {
  /** The seeds that are addresses themselves. */
  readonly fixed: readonly string[];
  /** The addresses of DNS names and files. Undefined if the node has no such seeds. */
  readonly listed?: readonly string[] | undefined;
}

/** How long one search waits. A later answer counts for the next search. */
const answerMs = 1_000;
/** Nodes that start together find each other within this time. */
const settleMs = 5_000;
/** A name may list the addresses of stopped nodes for this long. The DNS server of Kubernetes caches them for 30 s. */
const outdatedMs = 35_000;

/**
 * Asks all addresses of the seeds for their nodes, before a node without founders restores a backup. Other nodes may have the
 * same backup, and only one of them may restore it. Gossip is too slow for this, because it asks one address at a time.
 */
export class SeedSearch {
  readonly #host: Host;
  readonly #addresses: () => Promise<SeedAddresses>;
  readonly #questions = new Map<string, Promise<NodeId | undefined>>();
  /** The last answer from each address. */
  readonly #answers = new Map<string, NodeId | undefined>();
  /** When the search is over. Infinite while the seeds give no addresses. */
  #endsAt: number = Number.POSITIVE_INFINITY;

  /** The addresses that did not answer in the last search. */
  unanswered: readonly string[] = [];

  constructor(host: Host, addresses: () => Promise<SeedAddresses>) {
    this.#host = host;
    this.#addresses = addresses;
  }

  /** Why this node may still overlook other nodes; undefined once the search is over. */
  get doubt(): string | undefined {
    if (this.#host.clock.now() >= this.#endsAt) return undefined;
    return `It restores the backup once its seeds list a node that is up, because other nodes may have the same backup. If only this node has the backup, set COTERIE_FOUNDERS=${this.#host.id}.`;
  }

  /** Connects to the other nodes that answer at the seeds' addresses, and returns their ids. */
  async find(signal: AbortSignal): Promise<NodeId[]> {
    const { id: own, transport, clock } = this.#host;
    const began = clock.now();
    const { fixed, listed } = await this.#addresses();
    const nodeAt = async (address: string): Promise<NodeId[]> => {
      if (address === transport.address) return [own];
      await endsWithin(clock, this.#ask(address, signal), { signal, timeoutMs: answerMs });
      const id = this.#answers.get(address);
      if (id !== undefined && id !== own) transport.connect(id, address, { isDiscovered: true });
      return id === undefined ? [] : [id];
    };
    const nodesAt = async (addresses: readonly string[]): Promise<NodeId[]> =>
      (await Promise.all(addresses.map(nodeAt))).flat();
    const [atFixed, atListed] = await Promise.all([nodesAt(fixed), nodesAt(listed ?? [])]);
    const others = [...atFixed, ...atListed].filter((id) => id !== own);
    this.unanswered = [...fixed, ...(listed?.length === 0 ? ["the seeds' names"] : (listed ?? []))].filter(
      (address) => address !== transport.address && this.#answers.get(address) === undefined,
    );
    const isCurrent = listed === undefined || atListed.length > 0 || others.length > 0;
    if (!isCurrent && listed.length === 0) this.#endsAt = Number.POSITIVE_INFINITY;
    else this.#endsAt = Math.min(this.#endsAt, began + (isCurrent ? settleMs : outdatedMs));
    return others;
  }

  #ask(address: string, signal: AbortSignal): Promise<NodeId | undefined> {
    const question =
      this.#questions.get(address) ??
      this.#host.transport
        .discover(address, { signal })
        .catch(() => undefined)
        .then((id) => {
          this.#questions.delete(address);
          this.#answers.set(address, id);
          return id;
        });
    this.#questions.set(address, question);
    return question;
  }
}

/** Asks all addresses of the seeds for their nodes, and waits briefly. Gossip stops asking once it has found a node. */
export async function greetSeeds(host: Host, seeds: readonly string[], signal: AbortSignal): Promise<void> {
  const { transport, clock } = host;
  const greet = async (): Promise<unknown> => {
    const { fixed, listed = [] } = await addressesOfSeeds(seeds);
    const others = [...fixed, ...listed].filter((address) => address !== transport.address);
    const wait = { signal, timeoutMs: answerMs };
    return Promise.allSettled(others.map((address) => transport.discover(address, wait)));
  };
  await endsWithin(clock, greet(), { signal, timeoutMs: answerMs });
}

/** Looks up the DNS names and reads the files among the seeds. A seed that cannot be looked up has no addresses. */
export async function addressesOfSeeds(seeds: readonly string[]): Promise<SeedAddresses> {
  const fixed = seeds.filter((seed) => seed.startsWith("tcp://"));
  // Gossip warns of the same seeds.
  const lists = seeds
    .filter((seed) => !fixed.includes(seed))
    .map((seed) => addressesOfSeed(seed, () => {}).catch(() => []));
  return { fixed, listed: lists.length > 0 ? (await Promise.all(lists)).flat() : undefined };
}
