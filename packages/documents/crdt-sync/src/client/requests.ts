import { RequestError } from "../errors.ts";
import type { ToClient } from "../wire/messages.ts";
import type { Room } from "./interface.ts";
import type { OpenRoom } from "./room.ts";

export interface RequestWait {
  readonly signal?: AbortSignal | undefined;
  /** Includes the time that the client waits for a connection. Default: 60,000, extended while a long transfer makes progress. */
  readonly timeoutMs?: number | undefined;
}

interface Call {
  /** Sends the request, unless the client is disconnected. */
  send(): void;
  /** The room's `losses` when the request was sent; undefined if it has yet to be sent. */
  sentAt: number | undefined;
  /** Whether the server has closed the room since the request was sent. */
  wasInterrupted: boolean;
  readonly mayRepeat: boolean;
  finish(result: Uint8Array | { readonly error: unknown }): void;
}

/** Later requests wait in the client, so that many large requests do not exceed the server's limit. */
const SENT_MAX = 2;
const TIMEOUT_MS = 60_000;
/** The pings of a quiet connection cause at most this much progress within `TIMEOUT_MS`. */
const QUIET_PROGRESS = 4;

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
    for (const call of this.byId.values()) {
      // The server answers each request as long as the connection lasts, also if it closes the room.
      const isLost = call.sentAt !== undefined && call.sentAt !== this.#room.losses;
      if (ended !== undefined) call.finish({ error: ended });
      else if (isLost && !call.mayRepeat) {
        const reason = "The connection was lost. The request may have taken effect.";
        call.finish({ error: new RequestError("unavailable", reason) });
      } else if (!isConnected) call.wasInterrupted = true;
      else if (count++ === SENT_MAX) return;
      else if (isLost || call.sentAt === undefined) call.send();
    }
  }

  #receive({ id, code, reason, body }: ToClient & { readonly kind: "reply" }): void {
    const call = this.byId.get(id);
    if (code === "unavailable" && call?.mayRepeat && call.wasInterrupted) call.sentAt = undefined;
    else call?.finish(code === "" ? body : { error: new RequestError(code, reason) });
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
  { signal, timeoutMs, mayRepeat = false }: RequestWait & { readonly mayRepeat?: boolean } = {},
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
    const limitMs = timeoutMs ?? TIMEOUT_MS;
    const startTimer = (): ReturnType<typeof setTimeout> => {
      const { progress } = open;
      const expire = (): void => {
        const reason = `The server has not answered within ${limitMs} ms. Is the page online?`;
        if (timeoutMs === undefined && open.progress > progress + QUIET_PROGRESS) timer = startTimer();
        else giveUp(new RequestError("timeout", reason));
      };
      return setTimeout(expire, Math.min(limitMs, 2 ** 31 - 1));
    };
    let timer = startTimer();
    const call: Call = {
      sentAt: undefined,
      wasInterrupted: false,
      mayRepeat,
      send() {
        call.sentAt = open.losses;
        call.wasInterrupted = false;
        open.route.link.send({ kind: "request", room: open.route.number, id, method, body });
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
