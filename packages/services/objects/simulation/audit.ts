// What must be true in the end, once the nodes are healthy.

import { dataPrefix, keysOf } from "../src/core/keys.ts";
import { hasState, parkedAt } from "../src/core/storage/record.ts";
import { runsOf } from "../src/workflows/index.ts";
import { readRun } from "../src/workflows/search/run-index.ts";
import { cells, endRun } from "./calls.ts";
import { followed, type Member } from "./member.ts";
import type { Observer } from "./observer.ts";
import { auditJob, auditLoop } from "./repairs.ts";

const wait = { timeoutMs: 5_000 };
const audits = new WeakMap<Observer, { isDone: boolean }>();

/** Returns whether the audit has ended. The first call starts it. */
export function isAudited(members: readonly Member[]): boolean {
  const { observer, host } = members[0]!;
  if (!audits.has(observer)) {
    const state = { isDone: false };
    audits.set(observer, state);
    host.clock.wake(host.clock.now(), async () => {
      await audit(members[0]!, members);
      state.isDone = true;
    });
  }
  return audits.get(observer)!.isDone;
}

/** Each wall clock may have stepped back by 100 seconds several times, which delays alarms. */
export const patienceMs = 700_000;

async function audit(member: Member, members: readonly Member[]): Promise<void> {
  const { observer, host } = member;
  const deadline = host.clock.now() + patienceMs;
  const eventually = async (what: string, check: () => boolean | Promise<boolean>): Promise<void> => {
    for (
      let pauseMs = 50, failure = "";
      observer.wrong === undefined;
      pauseMs = Math.min(2 * pauseMs, 2_000)
    ) {
      try {
        if (await check()) return;
        await unpark(member);
      } catch (error) {
        failure = `: ${error}`;
      }
      observer.expect(
        host.clock.now() < deadline,
        `in a healthy cluster, it never happened that ${what}${failure}`,
      );
      await member.pause(pauseMs);
    }
  };

  // These come first, because a call would wake the object, and could hide a lost alarm.
  for (const id of observer.reminders.keys())
    await eventually(`reminder ${id} rang`, () => observer.rung.has(id));
  for (const [name, run] of observer.runs)
    if (run.isConfirmed) await eventually(`${name} ran its last step`, () => run.hasRunLastStep);

  for (const name of new Set(observer.reminders.values()))
    await eventually(`${name} stored its alarms' changes`, () => auditReminders(member, name));
  for (const name of observer.runs.keys()) await eventually(`${name} ended`, () => auditRun(member, name));
  for (const name of observer.jobs.keys())
    await eventually(`${name} was repaired`, () => auditJob(member.objects, observer, name, wait));
  await eventually("the loop ended", () => auditLoop(member.objects, observer, wait));
  await eventually("all slots were free, and the brief runs left the index", async () => {
    for (const part of ["limits/", "runs/brief/completed/", "runs/brief/running/"])
      if ((await member.store.range({ prefix: member.objects.prefix + part }, wait)).entries.length > 0)
        return false;
    return true;
  });
  await eventually("the brief runs left the store", async () => {
    const { entries } = await member.store.range({ prefix: `${member.objects.prefix}data/brief/` }, wait);
    // A record stays for an hour if a retry has reached it.
    return entries.every(
      ({ key, value }) => !key.endsWith("\0") || (!hasState(value) && value.includes("hadRetry")),
    );
  });
  for (const name of cells) {
    let sequence = 0;
    await eventually(`cell ${name} was changed`, async () => {
      sequence = await auditCell(member, name);
      return true;
    });
    if (followed.includes(name))
      for (const { host, received } of members)
        await eventually(
          `${host.id} received all broadcasts of ${name}`,
          () => (received.get(name) ?? 0) >= sequence,
        );
  }
}

/** Does what an operator would for runs and alarms that have lost too many attempts. It wakes no other object. */
async function unpark({ objects, store, observer }: Member): Promise<void> {
  for await (const { key, value } of store.entries({ prefix: dataPrefix(objects.prefix) }, wait)) {
    const isRun = value.includes('"isParked":true');
    if (!isRun && !value.includes(`[0,${parkedAt}]`)) continue;
    const { type, name } = keysOf(objects.prefix, key);
    observer.expect(!observer.isCalm, `${type}/${name} was parked without a fault`);
    const open = isRun ? (await readRun(objects, type, name, wait))?.run.open : undefined;
    if (open?.some((step) => step.name === "talk" && step.lostAttempts)) observer.lostTalks.add(name);
    await objects.call(type, name, isRun ? "resume" : "arm", [], wait);
  }
}

async function auditReminders({ objects, observer }: Member, name: string): Promise<boolean> {
  const confirmed = [...observer.reminders].flatMap(([id, at]) => (at === name ? [id] : []));
  const { pending, done } = await objects.get("reminders", name, wait).read();
  if (pending.length > 0) return false;
  const isRight = new Set(done).size === done.length && confirmed.every((id) => done.includes(id));
  observer.expect(isRight, `${name} has confirmed ${confirmed}, and has rung for ${done}`);
  return true;
}

async function auditRun(member: Member, name: string): Promise<boolean> {
  const { objects, observer } = member;
  const run = observer.runs.get(name)!;
  const { isConfirmed } = run;
  const found = await runsOf(objects).get("order", name, wait);
  if (found === null) {
    observer.expect(!isConfirmed, `${name} was confirmed, but does not exist`);
    return true;
  }
  if (found.status === "running" || found.error?.code === "WORKFLOW_PARKED") {
    if (!isConfirmed) await endRun(member, name, run, wait);
    run.isConfirmed = true;
    return false;
  }
  const { status, output: result = [] } = found;
  const isRight =
    run.ending === "cancel"
      ? status === "cancelled" && run.hasRunLastStep
      : status === "completed" &&
        /^first \d+,second \d+,(child \d+,)?event for run \d+,last \d+$/.test(`${result}`);
  observer.expect(isRight, `after a ${run.ending}, ${name} is ${JSON.stringify(found)}`);
  observer.expect(run.refund !== "begun", `${name} has dropped its refund`);
  for (const [i, each] of result.entries()) observer.agree(`result ${i} of ${name}`, each);
  return true;
}

/** State, items and broadcasts change together. Resolves with the number of the latest broadcast. */
async function auditCell({ objects, observer }: Member, name: string): Promise<number> {
  const { value, items, sequence } = await objects.get("cell", name, wait).touch();
  const has = `cell ${name} has the value ${value}, ${sequence} broadcasts and the items ${items}`;
  observer.expect(value === (items.at(-1) ?? null) && new Set(items).size === items.length, has);
  if (!followed.includes(name)) return sequence;
  observer.expect(sequence === items.length, has);
  for (const [i, item] of items.entries()) observer.sawBroadcast(name, i + 1, item);
  return sequence;
}
