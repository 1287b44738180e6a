import type { Command, ServerCommand, Step } from "@coterie/store/internal/face";
import type { Alarm, Shared } from "../../access/shared-state.ts";
import * as errors from "../../etcd-errors.ts";

/** The part of `Backend` that alarms need. */
interface AlarmState {
  readonly shared: Shared;
  header(): { readonly memberId: string };
  catchUp(): Promise<void>;
  updateShared(next: (shared: Shared) => Shared): Promise<unknown>;
}

/** Clients choose the member ids of their alarms, so the number of alarms needs a limit. */
const alarmsMax = 256;

export const isSame = (a: Alarm, b: Alarm): boolean => a.member === b.member && a.type === b.type;

export function setAlarm(backend: AlarmState, alarm: Alarm, isActive: boolean): Promise<unknown> {
  return backend.updateShared((shared) => {
    const others = shared.alarms.filter((one) => !isSame(one, alarm));
    if (isActive && others.length >= alarmsMax) throw errors.tooMany();
    return { ...shared, alarms: isActive ? [...others, alarm] : others };
  });
}

/** The alarm that a server is raising. All writes that the full store has refused wait for the same change. */
const raising = new WeakMap<AlarmState, Promise<unknown>>();

/** Raises this member's alarm NOSPACE. If that fails, the next refused write raises it. */
export async function raiseNoSpace(backend: AlarmState): Promise<void> {
  if (!raising.has(backend)) {
    const raised = setAlarm(backend, { member: backend.header().memberId, type: "NOSPACE" }, true);
    raising.set(
      backend,
      raised.catch(() => {}).finally(() => raising.delete(backend)),
    );
  }
  await raising.get(backend);
}

/** Throws if an alarm forbids the command. */
export async function checkAlarms(backend: AlarmState, command: Command | ServerCommand): Promise<void> {
  if (errorFor(backend.shared.alarms, command) === undefined) return;
  // A client may have cleared the alarm at another member a moment ago.
  await backend.catchUp();
  const error = errorFor(backend.shared.alarms, command);
  if (error !== undefined) throw error();
}

function errorFor(alarms: readonly Alarm[], command: Command | ServerCommand): (() => Error) | undefined {
  if (alarms.length === 0 || command.type === "renew") return undefined;
  if (alarms.some(({ type }) => type === "CORRUPT")) return errors.corrupt;
  const adds =
    command.type === "transaction" ? [...command.do, ...command.else].some(puts) : command.type === "grant";
  return adds ? errors.noSpace : undefined;
}

function puts(step: Step): boolean {
  return step.type === "nested" ? [...step.do, ...step.else].some(puts) : step.type === "put";
}
