import { RequestError } from "../errors.ts";
import type { ToClient } from "../wire/messages.ts";
import type { Room } from "./interface.ts";
import type { OpenRoom } from "./room.ts";

export interface RequestWait {
  readonly signal?: AbortSignal | undefined;
  /** Includes the time that the client waits for a connection. Default: 60,000. */
  readonly timeoutMs?: number | undefined;
}

interface Call {
  /** Sends the request, unless the client is disconnected. */
  send(): void;
  isSent: boolean;
  readonly mayRepeat: boolean;
  finish(result: Uint8Array | { readonly error: unknown }): void;
}

/** Later requests wait in the client, so that many large requests do not exceed the server's limit. */
const SENT_MAX = 2;

/** The unfinished requests of a room, oldest first. */
class Calls {
  readonly byId = new Map<number, Call>();
  lastId = 0;
  readonly #room: OpenRoom;

  constructor(room: OpenRoom) {
    this.#room = room;
    room.onStatus(() => this.update());
    room.onReply = (reply) => (reply === undefined ? this.update() : this.#receive(reply));
  }

  update(): void {
    const { isConnected, error } = this.#room.status;
    const ended = this.#room.isClosed ? new RequestError("closed", "The room was closed.") : error;
    let count = 0;
    for (const call of this.byId.values())
      if (ended !== undefined) call.finish({ error: ended });
      else if (isConnected) {
        if (count++ === SENT_MAX) return;
        if (!call.isSent) call.send();
      } else if (call.mayRepeat || !call.isSent) call.isSent = false;
      else
        call.finish({
          error: new RequestError(
            "unavailable",
            "The connection was lost. The request may have taken effect.",
          ),
        });
  }

  #receive({ id, code, reason, body }: ToClient & { readonly kind: "reply" }): void {
    this.byId.get(id)?.finish(code === "" ? body : { error: new RequestError(code, reason) });
    this.update();
  }
}

const callsByRoom = new WeakMap<Room, Calls>();

/**
 * Calls a method of the server for a room's document, once the client is connected. With `mayRepeat`, the request is sent again
 * after a lost connection. Throws `RequestError`, the room's error, or the signal's reason.
 */
export function requestIn(
  room: Room,
  method: string,
  body: Uint8Array,
  { signal, timeoutMs = 60_000, mayRepeat = false }: RequestWait & { readonly mayRepeat?: boolean } = {},
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const open = room as OpenRoom;
    const calls = callsByRoom.get(room) ?? new Calls(open);
    callsByRoom.set(room, calls);
    const id = ++calls.lastId;
    const giveUp = (error: unknown): void => {
      call.finish({ error });
      calls.update();
    };
    const abort = (): void => giveUp(signal!.reason);
    const timer = setTimeout(
      () =>
        giveUp(
          new RequestError(
            "timeout",
            `The server has not answered within ${timeoutMs} ms. Is the page online?`,
          ),
        ),
      Math.min(timeoutMs, 2 ** 31 - 1),
    );
    const call: Call = {
      isSent: false,
      mayRepeat,
      send() {
        call.isSent = true;
        open.sendRequest({ id, method, body });
      },
      finish(result) {
        calls.byId.delete(id);
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        if ("error" in result) reject(result.error);
        else resolve(result);
      },
    };
    signal?.addEventListener("abort", abort);
    calls.byId.set(id, call);
    calls.update();
  });
}
