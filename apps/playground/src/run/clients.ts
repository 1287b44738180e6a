// Under random faults, simulated clients use a page's commands, so that the faults have work to disturb.
import { pick, type World } from "@coterie/simulation";
import type { Context, Setup } from "./setup.ts";

export function planClients<State>(
  world: World<unknown>,
  { work, commands, fromMs, toMs, recoveryMs = 0 }: Setup<unknown, State>,
  context: Context<State>,
  perform: (verb: string, args: readonly string[]) => void,
): void {
  if (work === undefined) return;
  const random = world.random.fork("clients");
  // The last calls need time to end.
  const lastAt = fromMs + 0.85 * (toMs - fromMs) + recoveryMs;
  const runs = (id: string): boolean => world.node(id) !== undefined && !world.isPaused(id);

  /** Returns false if the client has to wait. */
  const call = (): boolean => {
    const [verb, id] = work.next ? (work.next(random, context) ?? []) : [pick(random, commands).verb];
    if (verb === undefined) return false;
    const { nodes = world.ids, isJoint } = commands.find((command) => command.verb === verb)!;
    const running = (id ? [id] : nodes).filter(runs);
    if (running.length > 0) perform(verb, isJoint ? [] : [pick(random, running)]);
    return running.length > 0;
  };
  const turn = (): void => {
    const nextAt = world.now + (call() ? work.everyMs * (0.5 + random.float()) : 1_000);
    if (nextAt < lastAt) world.at(nextAt, turn);
  };
  world.at(fromMs + 1_000, turn);
}
