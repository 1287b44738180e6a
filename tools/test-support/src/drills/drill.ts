// The course of a drill: steady calls, one fault, and its end.
import type * as calm from "../calm/program.ts";
import type { Random } from "../calm/use.ts";
import type { Fault } from "./costs.ts";

export interface World<Node> extends calm.World<Node> {
  crash(id: string, kind: "process" | "power"): void;
  pause(id: string): void;
  resume(id: string): void;
  partition(...groups: readonly (readonly string[])[]): () => void;
  host(id: string): { readonly health?: { readonly problems: readonly string[] } | undefined } | undefined;
  platter(id: string): { full: boolean };
}

export interface Stage<Node> extends calm.Stage<Node> {
  readonly world: World<Node>;
  count(fault: string): void;
}

export interface Drill<Node> {
  readonly fault: Fault;
  readonly victim: string;
  /** The longest pause that the table allows. A fault lasts longer, so that its end rescues no call. */
  readonly pauseMs: number;
  /** When the work ends for which the victim waits before it stops. */
  readonly busyUntil?: number | undefined;
  /** The groups that none of the other nodes leads. */
  withoutSuccessor(): readonly string[];
  /** Makes one call, and judges it. */
  call(isBeforeFault: boolean): Promise<void>;
  close(node: Node): unknown;
  /** Writes a large value through another node. */
  write(value: string): Promise<unknown>;
  remove(): Promise<unknown>;
}

/** No election timeout ends this soon after a leader has closed. */
const handoverMs = 250;

/** The smallest segments let a full disk take effect after a few writes. */
export const journalFor = (fault: Fault): { journalSegmentBytes: number } | undefined =>
  fault === "full disk" ? { journalSegmentBytes: 1 } : undefined;

export const pick = <Value>(random: Random, values: readonly Value[]): Value =>
  values[random.between(0, values.length - 1)]!;

export const sleep = (world: World<unknown>, ms: number): Promise<void> =>
  new Promise((resolve) => world.at(world.now + ms, resolve));

/** Runs `act` on a node. Never settles if the node's process ends first. */
export function on<Node, Value>(
  world: World<Node>,
  id: string,
  act: (node: Node) => Value,
): Promise<Awaited<Value>> {
  return new Promise((resolve, reject) =>
    world.on(id, async (node) => {
      try {
        const value = await act(node);
        world.at(world.now, () => resolve(value));
      } catch (error) {
        world.at(world.now, () => reject(error));
      }
    }),
  );
}

export async function until(
  world: World<unknown>,
  what: string,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  for (const end = world.now + 60_000; !(await holds()); await sleep(world, 250))
    if (world.now > end) throw new Error(`The drill has waited a minute for ${what}.`);
}

/** Runs the world until `script` has ended. */
export async function play(
  stage: Stage<unknown>,
  script: () => Promise<void>,
  withinMs = 180_000,
): Promise<void> {
  let isOver = false;
  stage.world.at(0, async () => {
    await script().catch((error: unknown) => stage.violate("drill failed", String(error)));
    isOver = true;
  });
  if (!(await stage.world.until(() => stage.stop() || isOver, withinMs)))
    stage.violate("no progress", "a call has never ended");
}

/** Resolves once the fault and all calls have ended. Calls are densest around each step, which keeps a world cheap. */
export async function runDrill<Node>(world: World<Node>, drill: Drill<Node>): Promise<void> {
  const random = world.random.fork("drill");
  const faultAt = world.now + random.between(300, 800);
  const calls: Promise<void>[] = [];
  let [stepAt, isDown, isOver] = [faultAt, false, false];
  const idleAt = Math.max(faultAt, drill.busyUntil ?? 0);
  world.at((faultAt + idleAt) / 2, () => (stepAt = idleAt));
  // A closing node stops its members at a moment of its own choice.
  const isClosing = (): boolean =>
    drill.fault === "clean restart" && !isDown && world.now >= idleAt && world.now < idleAt + 500;
  const wait = (ms: number): Promise<void> => {
    isDown = true;
    world.at(world.now + ms / 2, () => (stepAt = world.now + ms / 2));
    return sleep(world, ms);
  };
  const turn = (): void => {
    if (isOver) return;
    calls.push(drill.call(world.now < faultAt));
    const gapMs = isClosing() ? 0 : Math.abs(world.now - stepAt) / (stepAt === idleAt ? 12 : 4);
    world.at(world.now + Math.min(gapMs, 500) + random.between(1, 3), turn);
  };
  turn();
  await sleep(world, faultAt - world.now);
  await inject(world, drill, random, wait);
  await sleep(world, 4_000);
  isOver = true;
  await Promise.all(calls);
}

/** The victim's process must still run, because its end would start an election that is almost as fast as a handover. */
async function demandHandover(world: World<unknown>, drill: Drill<unknown>): Promise<void> {
  for (const end = world.now + handoverMs; drill.withoutSuccessor().length > 0; await sleep(world, 5))
    if (world.now > end)
      throw new Error(`${drill.victim} has closed without handing over: ${drill.withoutSuccessor()}.`);
}

async function inject<Node>(
  world: World<Node>,
  drill: Drill<Node>,
  random: Random,
  wait: (ms: number) => Promise<void>,
): Promise<void> {
  const { fault, victim } = drill;
  const longMs = drill.pauseMs + 1_000;
  const close = async (): Promise<void> => {
    await on(world, victim, drill.close);
    await demandHandover(world, drill);
    world.crash(victim, "process");
  };
  switch (fault) {
    case "clean restart":
      await close();
      await wait(pick(random, [200, longMs]));
      return world.start(victim);
    case "removal":
      await drill.remove();
      await wait(pick(random, [0, longMs]));
      return close();
    case "pause of 1.5 s":
      world.pause(victim);
      await wait(1_500);
      return world.resume(victim);
    case "kill":
      world.crash(victim, pick(random, ["process", "power"] as const));
      await wait(pick(random, [200, longMs, longMs]));
      return world.start(victim);
    case "network cut": {
      const heal = world.partition(
        [victim],
        world.ids.filter((id) => id !== victim),
      );
      await wait(longMs);
      return heal();
    }
    case "full disk":
      world.platter(victim).full = true;
      // A journal has preallocated room, so small calls alone would never meet the fault.
      await until(world, "the node to run out of room", async () => {
        await drill.write("x".repeat(500_000));
        return world.host(victim)!.health!.problems.length > 0;
      });
      await wait(longMs);
      world.platter(victim).full = false;
  }
}
