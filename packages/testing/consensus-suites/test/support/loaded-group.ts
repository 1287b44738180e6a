import { withHost } from "@coterie/host";
import { sleepUntil } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import { bytes, stateMachine } from "@coterie/state-machine";

export const linkOf = ({ rttMs = 10, mbit = 0 }) => ({
  delay: { minMs: rttMs / 2, meanMs: 0.2 },
  bytesPerMs: 125 * mbit,
});

/** The first byte of a command. */
export const kinds = { work: 0, renewal: 1, release: 2 };
const urgencyOf = ([kind]) => [undefined, "first", "in-order"][kind];

const changed = (target, changes) =>
  new Proxy(target, { get: (_, name) => changes[name] ?? target[name]?.bind?.(target) ?? target[name] });

/** A host whose disk writes `diskBytesPerMs`, and whose event loop needs `applyMs` for a turn. */
export function slowHost(host, limits) {
  const { clock, disk } = host;
  let freeAt = 0;
  const slowFile = (file) =>
    changed(file, {
      [Symbol.asyncDispose]: () => file.close(),
      async write(...given) {
        const parts = given.flat().filter((part) => part.some?.((byte) => byte > 0));
        const length = parts.reduce((sum, part) => sum + part.length, 0);
        freeAt = Math.max(freeAt, clock.now()) + length / (limits.diskBytesPerMs ?? Infinity);
        await sleepUntil(clock, freeAt);
        return file.write(...given);
      },
    });
  const wake = (at, ...rest) =>
    clock.wake(at > clock.now() ? at : clock.now() + (limits.applyMs ?? 0), ...rest);
  return withHost(host, {
    disk:
      "diskBytesPerMs" in limits
        ? changed(disk, { open: (...given) => disk.open(...given).then(slowFile) })
        : disk,
    clock: { now: () => clock.now(), wall: () => clock.wall(), wake },
  });
}

/** Three members that count their commands. With `applyMs`, each command takes a turn of the event loop. */
export async function loadedGroup(create, limits = {}) {
  const start = (host, voters) => {
    let turns = 0;
    const machine = Object.assign(
      stateMachine({ initial: { count: 0 }, commands: bytes, apply: (state) => ++state.count, urgencyOf }),
      {
        fresh: undefined,
        prepareApply: () => !limits.applyMs || ++turns % 2 === 0,
      },
    );
    return create(slowHost(host, limits), { group: "g", voters, stateMachine: machine });
  };
  const world = new World({ seed: 1, nodes: 3, network: linkOf(limits), disk: limits.disk, start });
  await world.call("n1", (node) => node.propose(new Uint8Array(1), { timeoutMs: 50_000 }));
  await world.runFor(3_000);
  const leader = world.ids.find((id) => world.node(id).status().role === "leader");
  return { leader, follower: world.ids.find((id) => id !== leader), ...callersOf(world) };
}

export function callersOf(world) {
  /** Returns a record that gets `ms`, and `value` or `error`. */
  const begin = (id, act) => {
    const call = { at: world.now };
    const end = (outcome) => Object.assign(call, outcome, { ms: world.now - call.at });
    world.on(id, (node) =>
      act(node, id).then(
        (value) => end({ value }),
        (error) => end({ error }),
      ),
    );
    return call;
  };
  const steadily = async (ids, perSecond, forMs, act) => {
    const calls = [];
    for (const since = world.now; world.now < since + forMs; await world.runFor(10))
      while (calls.length <= ((world.now - since) * perSecond) / 1_000)
        calls.push(begin(ids[calls.length % ids.length], act));
    return calls;
  };
  return { world, begin, steadily };
}

/** Offers five times the capacity with two retries, and then 40 % of it. */
export async function burst(group, ids, capacity, once, burstMs = 10_000) {
  const { world, begin, steadily, renew = (node) => node.propose(Uint8Array.of(kinds.renewal)) } = group;
  const errors = {};
  const attempt = (node, id, retries = 2) =>
    once(node, id).catch((error) => {
      errors[error.name] = (errors[error.name] ?? 0) + 1;
      if (retries === 0) throw error;
      return attempt(node, id, retries - 1);
    });
  const before = await steadily(ids, 0.4 * capacity, 2_000, attempt);
  const [since, renewals] = [world.now, []];
  for (let ms = 0; ms < burstMs; ms += 500) world.at(since + ms, () => renewals.push(begin(ids[0], renew)));
  const during = await steadily(ids, 5 * capacity, burstMs, attempt);
  const done = [...before, ...during].filter(({ value, at, ms }) => value && at + ms > since).length;
  await steadily(ids, 0.4 * capacity, 5_000, attempt);
  const after = await steadily(ids, 0.4 * capacity, 2_000, once);
  await world.runFor(10_000);
  const worstMs = (calls) => Math.round(Math.max(...calls.map(({ ms, value }) => (value ? ms : Infinity))));
  const [beforeMs, afterMs, renewalMs] = [before, after, renewals].map(worstMs);
  return { used: done / ((capacity * burstMs) / 1_000), beforeMs, afterMs, renewalMs, errors };
}
