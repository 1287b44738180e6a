import type { Command, ServerCommand, Step } from "@coterie/store/face";
import type { Alarm } from "../access/shared-state.ts";
import type { Calls } from "../calls.ts";
import * as errors from "../etcd-errors.ts";
import * as wire from "../gen/etcd.ts";
import type { Backend } from "./backend.ts";

const { ACTIVATE, GET } = wire.AlarmRequest_Action;
/** Clients choose the member ids of their alarms, so the number of alarms needs a limit. */
const alarmsMax = 256;

const isSame = (a: Alarm, b: Alarm): boolean => a.member === b.member && a.type === b.type;
const describe = ({ member, type }: Alarm): wire.AlarmMember => ({
  memberID: member,
  alarm: wire.AlarmType[type],
});

/** Adds the call that lists, raises and clears alarms. As in etcd, any user may list alarms, but only root may change them. */
export function addAlarms(calls: Calls, backend: Backend): void {
  calls.unary("Maintenance/Alarm", wire.AlarmRequest, wire.AlarmResponse, async (request, caller) => {
    await backend.catchUp();
    await backend.authorize(caller, (rights) =>
      request.action === GET ? rights.requireLogin() : rights.requireRoot(),
    );
    const type = (["NOSPACE", "CORRUPT"] as const).find((name) => wire.AlarmType[name] === request.alarm);
    const respond = (alarms: readonly Alarm[]) => ({
      header: backend.header(),
      alarms: alarms.map(describe),
    });
    const { alarms } = backend.shared;
    if (request.action === GET)
      return respond(alarms.filter((one) => type === undefined || one.type === type));
    if (type === undefined) return respond([]);
    const alarm = { member: request.memberID, type };
    const isActive = request.action === ACTIVATE;
    if (!isActive && !alarms.some((one) => isSame(one, alarm))) return respond([]);
    await setAlarm(backend, alarm, isActive);
    return respond([alarm]);
  });
}

function setAlarm(backend: Backend, alarm: Alarm, isActive: boolean): Promise<unknown> {
  return backend.updateShared((shared) => {
    const others = shared.alarms.filter((one) => !isSame(one, alarm));
    if (isActive && others.length >= alarmsMax) throw errors.tooMany();
    return { ...shared, alarms: isActive ? [...others, alarm] : others };
  });
}

/** The alarm that a server is raising. All writes that the full store has refused wait for the same change. */
const raising = new WeakMap<Backend, Promise<unknown>>();

/** Raises this member's alarm NOSPACE. If that fails, the next refused write raises it. */
export async function raiseNoSpace(backend: Backend): Promise<void> {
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
export async function checkAlarms(backend: Backend, command: Command | ServerCommand): Promise<void> {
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
