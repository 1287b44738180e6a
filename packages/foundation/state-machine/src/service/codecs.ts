// The stored forms of a service's commands and outcomes. The usual ones are lists, which are shorter and faster to decode than objects.
import type { ByteCodec } from "../state-machine.ts";
import { joined, piecesOf, values } from "../values/values.ts";
import { otherKind } from "./mark.ts";
import type { Key, ServiceCommand, ServiceLimits, ServiceOutcome } from "./messages.ts";

/** Neither `values()` nor `json()` decodes bytes that begin like this. */
const head = /* @__PURE__ */ Uint8Array.of(0x1f, 0xfe);
const any: ByteCodec<unknown> = /* @__PURE__ */ values();

type Listed = readonly [...ServiceLimits, command: unknown, key?: Key];

export const isServiceCommand = (bytes: Uint8Array): boolean => bytes[0] === head[0] && bytes[1] === head[1];

export const serviceCommands: ByteCodec<ServiceCommand> = {
  encode(entry) {
    if (entry.op !== "apply") return joined([head, ...piecesOf(entry)]);
    const { limits, command, key } = entry;
    const listed: Listed = key ? [...limits!, command, key] : [...limits!, command];
    return joined([head, ...piecesOf(listed)]);
  },
  decode(bytes) {
    if (!isServiceCommand(bytes)) throw otherKind(false);
    const found = any.decode(bytes.subarray(head.length));
    if (!Array.isArray(found)) return found as ServiceCommand;
    const [keyTimeoutMs, keysMax, eventsMax, command, key] = found as unknown as Listed;
    const limits = [keyTimeoutMs, keysMax, eventsMax] as const;
    return key ? { op: "apply", limits, command, key } : { op: "apply", limits, command };
  },
};

export const serviceOutcomes: ByteCodec<ServiceOutcome> = {
  encode(outcome) {
    if (outcome.is !== "applied") return any.encode(outcome);
    return outcome.result === undefined ? new Uint8Array() : any.encode([outcome.result]);
  },
  decode(bytes) {
    const found = bytes.length === 0 ? [] : any.decode(bytes);
    return Array.isArray(found) ? { is: "applied", result: found[0] } : (found as ServiceOutcome);
  },
};
