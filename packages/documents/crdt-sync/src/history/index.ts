/** Versions of a served document, for clients. */
import type { Room } from "../client/interface.ts";
import { requestIn } from "../client/requests.ts";
import type { OpenRoom } from "../client/room.ts";
import type { DocumentHistory } from "./interface.ts";
import { historyFrom } from "./reader.ts";
import { encodeJson } from "./wire.ts";

export type { AuthoredText, Difference, TextPiece, ValuePath } from "@coterie/crdt/history";
export { RequestError } from "../errors.ts";
export type { DocumentHistory, HistoryWait, SavedVersion, VersionRef } from "./interface.ts";

/** The history of a room's document. The server needs the option `history`. Calls wait until the client is connected. */
export function historyOf<Value = unknown>(room: Room): DocumentHistory<Value> {
  return historyFrom({
    model: () => (room as OpenRoom).content,
    async request(method, body, wait) {
      // The room sends the changes of the current task in a microtask. They must arrive before the request.
      await Promise.resolve();
      const mayRepeat = method === "list" || method === "state";
      return requestIn(room, `history.${method}`, encodeJson(body), { ...wait, mayRepeat });
    },
  });
}
