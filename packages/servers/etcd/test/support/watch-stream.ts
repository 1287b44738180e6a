import * as wire from "../../src/gen/etcd.ts";
import { whole } from "./requests.ts";

const text = (value) => Buffer.from(value).toString("latin1");
export const turns = async () => {
  for (let i = 0; i < 5; i++) await new Promise(setImmediate);
};

/** A client's stream of watches. While `room` is a promise, the client does not read. */
export class Stream {
  responses = [];
  room;
  #closed = new AbortController();
  #requests = [];
  #wake = () => {};

  constructor(server) {
    const stream = this;
    const requests = async function* () {
      for (;;) {
        while (stream.#requests.length > 0) yield stream.#requests.shift();
        await new Promise((resolve) => {
          stream.#wake = resolve;
        });
      }
    };
    const write = (response) => {
      this.responses.push(response);
      return this.room;
    };
    void server.open("Watch/Watch", { requests: requests(), write, signal: this.#closed.signal });
  }

  close() {
    this.#closed.abort();
  }

  /** Stops reading. Returns a function that continues. */
  pause() {
    const { promise, resolve } = Promise.withResolvers();
    this.room = promise;
    return () => {
      this.room = undefined;
      resolve();
      return turns();
    };
  }

  async #send(requestUnion) {
    this.#requests.push({ requestUnion });
    this.#wake();
    await turns();
  }

  create(keys, more = {}) {
    const value = whole(wire.WatchCreateRequest, { ...keys, ...more });
    return this.#send({ $case: "createRequest", value });
  }

  cancel(watchId) {
    return this.#send({ $case: "cancelRequest", value: { watchId } });
  }

  requestProgress() {
    return this.#send({ $case: "progressRequest", value: {} });
  }

  /** What has arrived since the last call, as texts. */
  take() {
    return this.responses.splice(0).map((response) => {
      const { watchId, created, canceled, cancelReason, compactRevision, fragment, events } = response;
      const shown = events.map(({ type, kv, prevKv }) => {
        const change = type === 0 ? `${text(kv.key)}=${text(kv.value).slice(0, 5)}` : `no ${text(kv.key)}`;
        return prevKv ? `${change} was ${text(prevKv.value)}` : change;
      });
      const state = [created && "created", canceled && "canceled", fragment && "more"].filter(Boolean);
      if (state.length === 0 && events.length === 0) state.push(`progress ${response.header.revision}`);
      return [watchId, ...state, cancelReason, compactRevision || "", ...shown]
        .filter((part) => part !== "")
        .join(" ");
    });
  }
}
