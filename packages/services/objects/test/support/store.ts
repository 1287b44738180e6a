// One node in virtual time, on a store whose calls a test can delay or fail.
import { deepEqual } from "node:assert/strict";
import { withHost } from "@coterie/host";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { World } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import { createStore } from "@coterie/store";
import { createObjects } from "../../src/index.ts";

export const upTo = (count, first = 0) => Array.from({ length: count }, (_, i) => first + i);

/** Runs `act` in virtual time. `replaced` returns the store with some other methods. */
export async function onStore(seed, act) {
  const log = new OutsideLog();
  const start = async (host, voters) => {
    const store = await createStore(host, { log: log.on(host), voters });
    const random = host.random.fork("test");
    const below = (bound) => Math.floor(random.float() * bound);
    const own = (value) => (typeof value === "function" ? value.bind(store) : value);
    return {
      host,
      store,
      below,
      pick: (...choices) => choices[below(choices.length)],
      pause: (ms) => sleep(host, ms),
      replaced: (methods) => new Proxy(store, { get: (_, name) => methods[name] ?? own(store[name]) }),
    };
  };
  log.world = new World({ seed: `${process.env.FC_SEED ?? 1}/${seed}`, nodes: 1, start });
  await log.world.call("n1", act, 3_600_000);
  deepEqual(log.world.failures, []);
}

/**
 * Replaces the next call of `owner[name]` whose arguments, as JSON, match the pattern. `instead` gets a function that makes the
 * real call. The result tells whether the call has come.
 */
export function intercept(owner, name, pattern, instead, real = owner[name].bind(owner)) {
  const trap = { hasSprung: false };
  owner[name] = (...args) => {
    if (trap.hasSprung || !pattern.test(JSON.stringify(args))) return real(...args);
    trap.hasSprung = true;
    return instead(() => real(...args), ...args);
  };
  return trap;
}

/** Runs `act` with objects. `once` intercepts a call of their store, and that call must come. `restart` is like a crash. */
export function onObjects(define, options, act) {
  return onStore("objects", async (node) => {
    const [methods, traps, warnings] = [{}, [], []];
    const own = node.host.clock;
    const clock = {
      now: () => own.now(),
      wake: (at, run) => own.wake(at, run),
      wall: () => own.wall() + scene.skippedMs,
    };
    const host = withHost(node.host, { clock, warn: (text) => void warnings.push(text) });
    const store = node.replaced(methods);
    const scene = {
      ...node,
      warnings,
      /** How far the wall clock of the objects is ahead. */
      skippedMs: 0,
      once: (name, pattern, instead) =>
        traps.push([pattern, intercept(methods, name, pattern, instead, store[name])]),
      onceCalled: (pattern, instead) =>
        traps.push([pattern, intercept(scene.objects, "call", pattern, instead)]),
      metric: (name) => scene.objects.metrics()[`objects_${name}`],
      async restart() {
        scene.objects?.stop();
        scene.objects = await createObjects(host, store, define(scene), { leaseMs: 600_000, ...options });
      },
    };
    await scene.restart();
    await act(scene);
    scene.objects.stop();
    deepEqual(
      traps.flatMap(([pattern, { hasSprung }]) => (hasSprung ? [] : [pattern])),
      [],
    );
  });
}
