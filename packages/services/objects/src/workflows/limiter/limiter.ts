// The limiter of a workflow is an object of the same type, with a name that no run can have. Its methods only add requests to its
// items. Its alarm handles them in batches, and is the only code that changes the scheduler's keys.
import { limiterName, runtimeOf } from "../../core/runtime.ts";
import type { ObjectContext } from "../../definition.ts";
import type { RunMethods, RunObject } from "../state.ts";
import type { Workflow } from "../workflow.ts";
import { holdersPrefix, Scheduler, type Ticket, type Usage } from "./scheduler.ts";

interface LimiterState extends Usage {
  turns: number;
  /** The slots whose runs have not confirmed them. */
  unconfirmed: (Ticket & { sentAt?: number })[];
  /** When the next holders are asked whether they still use their slots, and the key of the first one. */
  audit?: { readonly at: number; readonly from?: string | undefined } | undefined;
}

type Limiter = ObjectContext<{ run: null; limiter?: LimiterState }, Ticket & { readonly isReturned?: true }>;

const requestsPerCallMax = 100;
const grantsPerCallMax = 50;
const unconfirmedMax = 100;
const resendMs = 2_000;
/** A run gives its slot back before it is deleted. The audit finds the slots of stored runs that have ended without that. */
const auditEveryMs = 60_000;

export const isLimiter = ({ name }: RunObject): boolean => name === limiterName;

function wake(object: Limiter): void {
  object.setAlarm({ at: Math.min(object.alarm ?? object.now, object.now) });
}

function request(object: Limiter, { ticket, id, key, at }: Ticket, isReturned: boolean): void {
  object.items.add({ ticket, id, key, at, ...(isReturned && { isReturned }) });
  wake(object);
}

export const limiterMethods = {
  _acquire: (object: Limiter, ticket: Ticket): void => request(object, ticket, false),
  _release: (object: Limiter, ticket: Ticket): void => request(object, ticket, true),
  _confirm(object: Limiter, ticket: Ticket, isUsed: boolean): void {
    const { limiter } = object.state;
    if (!isUsed) request(object, ticket, true);
    if (limiter === undefined) return;
    if (limiter.unconfirmed.length >= unconfirmedMax) wake(object);
    limiter.unconfirmed = limiter.unconfirmed.filter((other) => other.ticket !== ticket.ticket);
  },
} as unknown as RunMethods;

export async function onLimiterAlarm(given: RunObject, workflow: Workflow): Promise<void> {
  const object = given as unknown as Limiter;
  const { now, items } = object;
  const { clock } = object.objects.host;
  // Each grant waits for several reads. A batch that outlasts its time limit is undone, and would then fail again and again.
  const lastGrantAt = clock.now() + runtimeOf(object).methodTimeoutMs / 4;
  object.state.limiter ??= { held: 0, starts: [], turns: 0, unconfirmed: [] };
  const state = object.state.limiter;
  const scheduler = new Scheduler(given, workflow, state);
  const requests = await items.page({ limit: requestsPerCallMax });
  await scheduler.note(requests.map(({ value }) => value));
  if (requests.length > 0) items.delete({ before: requests.at(-1)!.number + 1 });
  let next = now;
  for (let turns = 0; turns < grantsPerCallMax && next <= now; turns++) {
    const granted = state.unconfirmed.length < unconfirmedMax ? await scheduler.grant() : now + resendMs;
    if (typeof granted === "number") next = granted;
    else state.unconfirmed.push(granted);
    if (clock.now() > lastGrantAt) break;
  }
  await audit(given, state);
  sendGrants(object, state);
  const at = Math.min(
    requests.length === requestsPerCallMax ? now : next,
    state.audit?.at ?? Number.POSITIVE_INFINITY,
    ...state.unconfirmed.map(({ sentAt }) => sentAt! + resendMs),
  );
  if (Number.isFinite(at)) object.setAlarm({ at });
}

/** Grants some of the held slots again. A run that no longer has the ticket refuses. */
async function audit(object: RunObject, state: LimiterState): Promise<void> {
  const at = object.now + auditEveryMs;
  state.audit = state.held > 0 ? (state.audit ?? { at }) : undefined;
  if (state.audit === undefined || state.audit.at > object.now) return;
  const prefix = holdersPrefix(object);
  const { from = prefix } = state.audit;
  state.audit = { at, from };
  if (state.unconfirmed.length >= unconfirmedMax) return;
  const { entries, rest } = await object.objects.store.range({ prefix, from }, { limit: grantsPerCallMax });
  for (const holder of entries.map(({ value }) => JSON.parse(value) as Ticket))
    if (!state.unconfirmed.some(({ ticket }) => ticket === holder.ticket)) state.unconfirmed.push(holder);
  state.audit = { at, from: rest === null ? undefined : `${entries.at(-1)!.key}\0` };
}

function sendGrants(object: Limiter, { unconfirmed }: LimiterState): void {
  const { type, now } = object;
  for (const ticket of unconfirmed) {
    if (ticket.sentAt !== undefined && Math.abs(now - ticket.sentAt) < resendMs) continue;
    ticket.sentAt = now;
    object.background(async (signal, objects) => {
      const wait = { signal, timeoutMs: 5 * resendMs };
      await objects
        .call(type, ticket.id, "_grant", [ticket.ticket], wait)
        .then((isUsed) => objects.call(type, limiterName, "_confirm", [ticket, isUsed], wait))
        // The alarm sends the grant again.
        .catch(() => {});
    });
  }
}
