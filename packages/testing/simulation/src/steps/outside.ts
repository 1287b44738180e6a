// Steps in systems that the simulator cannot see, such as a database or a backup target.
import { type Host, sleepUntil } from "@coterie/node-kit";
import { WorldOptionsError } from "../errors.ts";
import { SimulatedHost } from "../world/host.ts";

/** How long the way to the other system takes, and the way back. */
const wayMs = 0.1;

/**
 * Runs `effect` for the process of a simulated host, with one step before it and one after it. Never ends if the process has
 * ended. The effect must not wait for real I/O.
 */
export async function outsideStep<Value>(
  host: Host,
  name: string,
  effect: () => Value | Promise<Value>,
): Promise<Value> {
  await pass(host, `before ${name}`);
  const value = await effect();
  await pass(host, `after ${name}`);
  return value;
}

/** Wraps an object, so that each call of these asynchronous methods is an `outsideStep`. */
export function outsideSteps<Target extends object>(
  host: Host,
  name: string,
  target: Target,
  methods: readonly (keyof Target & string)[],
): Target {
  return new Proxy(target, {
    get(_, key): unknown {
      const member: unknown = Reflect.get(target, key);
      if (typeof member !== "function") return member;
      if (!methods.some((method) => method === key)) return member.bind(target);
      return (...values: unknown[]) =>
        outsideStep(host, `${name}.${String(key)}`, () => member.apply(target, values));
    },
  });
}

async function pass(host: Host, text: string): Promise<void> {
  if (!(host instanceof SimulatedHost))
    throw new WorldOptionsError("An outside step needs the host that a World has passed to `start`.");
  const fate = host.step(text);
  const atMs = host.clock.now() + wayMs + (fate === "fails" ? 0 : fate);
  await sleepUntil(host.clock, atMs);
  if (fate === "fails") throw new Error(`simulated failure ${text}`);
}
