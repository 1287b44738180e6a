import type { Random, Wait } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { MethodError } from "../src/index.ts";
import type { Order } from "./definitions.ts";
import { followed, type Member } from "./member.ts";
import type { Job, Run } from "./observer.ts";
import { feedLoop, performJob } from "./repairs.ts";

/** A call to a cell. Its value is unique in the world. */
export interface CellCall {
  readonly op: "get" | "set" | "throw" | "delete";
  readonly name: string;
  readonly value: number;
  readonly takesMs: number;
}

export type Call =
  | CellCall
  /** Calls at the same moment, which the object commits together. */
  | { readonly op: "burst"; readonly calls: readonly CellCall[] }
  /** The same call twice, with one id. */
  | { readonly op: "repeat"; readonly call: CellCall }
  | { readonly op: "remind"; readonly name: string; readonly args: readonly [number, number, number] }
  | { readonly op: "workflow"; readonly name: string; readonly order: Order; readonly ending: Run["ending"] }
  | { readonly op: "brief"; readonly name: string }
  | { readonly op: "job"; readonly job: Job }
  | { readonly op: "feed"; readonly value: number }
  /** Two accounts transfer to each other. */
  | { readonly op: "cross"; readonly name: string; readonly gapMs: number }
  | { readonly op: "leave"; readonly forMs: number }
  | { readonly op: "touch" };

export const cells: readonly string[] = [...followed, "deleted"];

const seldom = (random: Random, max: number): number => (random.float() < 0.7 ? 0 : random.between(1, max));

function drawCellCall(random: Random, name: string, value: number): CellCall {
  const last = followed.includes(name) ? "set" : "delete";
  const op = pick(random, ["get", "get", "set", "set", "throw", last] as const);
  return { op, name, value, takesMs: seldom(random, 200) };
}

export function draw(random: Random, { index }: { readonly index: number }): Call {
  const form = random.float();
  const name = pick(random, cells);
  const value = 10 * (index + 1);
  if (form < 0.03) return { op: "cross", name: `${index}`, gapMs: seldom(random, 20) };
  if (form < 0.08) return { op: "brief", name: `brief ${index}` };
  if (form < 0.13) return { op: "feed", value };
  if (form < 0.2) {
    const ending = pick(random, ["retry", "retry", "retry child", "retry child", "force"] as const);
    const [key, takesMs, hasChild] = [
      pick(random, ["a", "b", "c"]),
      random.between(0, 150),
      random.float() < 0.5,
    ];
    return { op: "job", job: { name: `job ${index}`, key, takesMs, hasChild, ending } };
  }
  if (form < 0.66) return drawCellCall(random, name, value);
  if (form < 0.78) return { op: "burst", calls: [1, 2, 3].map((i) => drawCellCall(random, name, value + i)) };
  if (form < 0.82) return { op: "repeat", call: { ...drawCellCall(random, name, value), op: "set" } };
  if (form < 0.86) return { op: "leave", forMs: seldom(random, 1_500) };
  if (form < 0.94) {
    const args = [value, random.between(0, 2_500), seldom(random, 2)] as const;
    return { op: "remind", name: `reminders ${random.between(1, 4)}`, args };
  }
  const order: Order = {
    takesMs: random.between(0, 400),
    sleepMs: random.between(1, 1_000),
    fails: seldom(random, 2),
    hasChild: random.float() < 0.3,
    hasRefund: random.float() < 0.4,
  };
  return { op: "workflow", name: `run ${index}`, order, ending: random.float() < 0.6 ? "send" : "cancel" };
}

/** Resolves with the value that the method has found, even if the method throws. */
async function callCell(
  { objects }: Member,
  call: CellCall,
  options: Wait & { id?: string },
): Promise<unknown> {
  try {
    return await objects.call("cell", call.name, call.op, [call.value, call.takesMs], options);
  } catch (error) {
    const found = error instanceof MethodError && /^found (\S+)$/.exec(error.message);
    if (found) return JSON.parse(found[1]!);
    throw error;
  }
}

/** The error of one call says nothing about the effect of the other calls. */
function unknownOutcome(error: unknown): never {
  throw new Error(String(error));
}

export function endRun({ objects }: Member, name: string, { ending }: Run, wait: Wait): Promise<unknown> {
  const run = objects.get("order", name, wait);
  return ending === "send" ? run.send("event", `event for ${name}`) : run.cancel("no longer needed");
}

/** A fault can separate a transfer from its deposit. Without one, the sum of the accounts stays 0. */
async function cross({ objects, observer, pause }: Member, name: string, gapMs: number): Promise<void> {
  const [a, b] = [`a${name}`, `b${name}`];
  const transfer = (from: string, to: string, amount: number) =>
    objects.get("account", from).transfer(to, amount, 50);
  await Promise.allSettled([transfer(a, b, 1), pause(gapMs).then(() => transfer(b, a, 10))]);
  const [one, other] = await Promise.all([a, b].map((each) => objects.get("account", each).deposit(0)));
  observer.expect(
    !observer.isCalm || one! + other! === 0,
    `the accounts ${a} and ${b} hold ${one} and ${other}`,
  );
}

export async function perform(member: Member, call: Call, wait: Wait): Promise<unknown> {
  const { observer } = member;
  await member.joined;
  switch (call.op) {
    case "burst":
      return Promise.all(call.calls.map((each) => callCell(member, each, wait))).catch(unknownOutcome);
    case "repeat": {
      const options = { ...wait, id: `call ${call.call.value}` };
      const once = async (): Promise<unknown> => {
        const found = await callCell(member, call.call, options);
        observer.agree(`the result of ${options.id}`, found);
        return found;
      };
      await Promise.all([once(), once()]).catch(unknownOutcome);
      return once().catch(unknownOutcome);
    }
    case "remind":
      await member.objects.get("reminders", call.name, wait).add(...call.args);
      return void observer.reminders.set(call.args[0], call.name);
    case "workflow": {
      const run = observer.runs.get(call.name) ?? {
        ending: call.ending,
        isConfirmed: false,
        hasRunLastStep: false,
        running: 0,
      };
      observer.runs.set(call.name, run);
      await member.objects.get("order", call.name, wait).start(call.order);
      await member.pause(call.order.sleepMs);
      await endRun(member, call.name, run, wait);
      run.isConfirmed = true;
      return undefined;
    }
    case "brief":
      // The workload repeats a call that had no answer, which is then a new call.
      return observer.count(call.name) > 1
        ? undefined
        : member.objects.get("brief", call.name, wait).start(new Date(0));
    case "job":
      return performJob(member.objects, member, call.job, wait);
    case "feed":
      return feedLoop(member.objects, observer, call.value, wait);
    case "cross":
      return cross(member, `${call.name}.${observer.count(`cross ${call.name}`)}`, call.gapMs);
    case "leave":
      return member.leave(call.forMs);
    case "touch":
      return void (await member.objects.get("cell", "a", wait).touch());
    default:
      return callCell(member, call, wait);
  }
}
