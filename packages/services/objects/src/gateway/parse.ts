import type { ToGateway } from "../client/wire.ts";
import { decode } from "../core/values/json.ts";

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const isText = (value: unknown): value is string => typeof value === "string";

/** Reads a client's message; undefined if it is malformed. */
export function parseMessage(text: string): ToGateway | undefined {
  try {
    const message = decode(text) as ReturnType<typeof JSON.parse>;
    const { kind, channel, id, method, ageMs = 0, type, name, token, session, after = 0, load } = message;
    if (kind === "ping") return message;
    if (!isCount(channel)) return undefined;
    if (kind === "close") return message;
    if (kind === "call") return isCount(id) && isText(method) && isCount(ageMs) ? message : undefined;
    const isOpen =
      kind === "open" &&
      [type, name, token, session].every(isText) &&
      /^[0-9a-f]{32}$/.test(session) &&
      isCount(after) &&
      isText(message.history ?? "") &&
      (load === undefined || isText(load.method));
    return isOpen ? message : undefined;
  } catch {
    return undefined;
  }
}
