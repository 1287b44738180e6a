import type { Alarm } from "../../access/shared-state.ts";
import type { Calls } from "../../calls.ts";
import * as wire from "../../gen/etcd.ts";
import type { Backend } from "../backend.ts";
import { isSame, setAlarm } from "./alarms.ts";

const { ACTIVATE, GET } = wire.AlarmRequest_Action;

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
