import { type Closable, guarded, type Host, requireHost, withHost, withTransport } from "@coterie/node-kit";
import type { NodeId, Transport, Wait } from "@coterie/ports";
import { addressesOfSeed } from "#node/node/seeds/seed-addresses";
import { needsLookup } from "./seed-patterns.ts";

/** How long an address has to answer before the next address is asked too. */
const headStartMs = 100;
/** How many addresses of one seed are asked in one attempt. The next attempt continues with the others. */
const askedMax = 32;
const warningsMax = 100;

/**
 * Returns a host for `createMembership` on which a seed may also be a DNS name with several addresses (`dns://NAME:PORT`) or a
 * file with one address per line (`file:PATH`). Gossip contacts the seeds repeatedly. Names and files are looked up each time,
 * so that nodes added later are found. `warn` is called once for each seed that cannot be looked up, and once for each entry
 * of a file that cannot be used.
 */
export function withSeedLookup(host: Host, warn: (problem: string) => void): Host & Closable {
  requireHost("withSeedLookup", host);
  const { transport } = host;
  const discovered = new Map<NodeId, string>();
  /** For each seed, the position in its list at which the next attempt begins. */
  const positions = new Map<string, number>();
  const reported = new Set<string>();
  const warnOnce = (problem: string, about: string = problem): void => {
    if (reported.has(about) || reported.size >= warningsMax) return;
    reported.add(about);
    guarded("The function given as warn", () => warn(problem));
  };
  const discover: Transport["discover"] = async (seed, wait = {}) => {
    if (!needsLookup(seed)) return seed === transport.address ? host.id : transport.discover(seed, wait);
    const all = await addressesOfSeed(seed, warnOnce).catch((error: Error) => {
      warnOnce(`${seed} has no addresses yet: ${error.message}`, seed);
      throw error;
    });
    if (all.length === 0) warnOnce(`${seed} has no addresses yet.`, seed);
    // DNS servers rotate their answers, so only a sorted list gives every address its turn.
    const others = all.filter((address) => address !== transport.address).sort();
    if (others.length === 0) return host.id;
    const start = (positions.get(seed) ?? 0) % others.length;
    const asked = [...others.slice(start), ...others.slice(0, start)].slice(0, askedMax);
    positions.set(seed, start + asked.length);
    const found = await firstToAnswer(host, asked, wait);
    if (found === undefined) return host.id;
    // Beginning after the node that answered lets gossip find the other side of a partition, too.
    positions.set(seed, start + asked.indexOf(found.address) + 1);
    discovered.set(found.id, found.address);
    return found.id;
  };
  const connect: Transport["connect"] = (id, address, options) =>
    transport.connect(id, needsLookup(address) ? discovered.get(id)! : address, options);
  return withHost(host, { transport: withTransport(transport, { discover, connect }) });
}

/**
 * Asks the addresses in order, without waiting long for those that are down. Resolves with the first other node that answers,
 * or with undefined if only this node does. Otherwise, throws the error of the first address.
 */
async function firstToAnswer(
  { id: ownId, clock, transport }: Host,
  addresses: readonly string[],
  wait: Wait,
): Promise<{ readonly id: NodeId; readonly address: string } | undefined> {
  const over = new AbortController();
  const signal = wait.signal ? AbortSignal.any([wait.signal, over.signal]) : over.signal;
  signal.throwIfAborted();
  const { timeoutMs = 5_000 } = wait;
  const startedAt = clock.now();
  const stepMs = Math.min(headStartMs, timeoutMs / 2 / addresses.length);
  const turns = addresses.map(() => Promise.withResolvers<void>());
  const cancels = turns.map(({ resolve }, i) => clock.wake(startedAt + i * stepMs, resolve));
  const stop = (): void => {
    for (const cancel of cancels) cancel();
    for (const { reject } of turns) reject(signal.reason);
  };
  signal.addEventListener("abort", stop, { once: true });
  let hasFoundItself = false;
  try {
    return await Promise.any(
      addresses.map(async (address, i) => {
        await turns[i]!.promise;
        const id = await transport.discover(address, { signal, timeoutMs: timeoutMs - i * stepMs });
        if (id !== ownId) return { id, address };
        hasFoundItself = true;
        throw new Error(`${address} is another address of this node.`);
      }),
    );
  } catch (error) {
    signal.throwIfAborted();
    if (hasFoundItself) return undefined;
    throw (error as AggregateError).errors[0];
  } finally {
    over.abort();
  }
}
