import { seededRandom } from "@coterie/host";
import { Machine, openStore, stateLimits } from "@coterie/store/internal/face";
import { addAuth } from "../../src/access/auth.ts";
import { Backend } from "../../src/service/backend.ts";
import { addKeys } from "../../src/service/kv/kv.ts";
import { addLeases } from "../../src/service/leases.ts";
import { addElections } from "../../src/service/locks/elections.ts";
import { addLocks } from "../../src/service/locks/locks.ts";
import { addWatches } from "../../src/service/watches/watches.ts";

const silentChannel = { send: () => true, receive() {}, drained: async () => {}, [Symbol.dispose]() {} };

/**
 * Functions that make calls of etcd's API, with messages instead of bytes. With `call`, a stream gets one request. `open` opens a
 * stream.
 */
function callsOf(backend) {
  const handlers = new Map();
  const streams = new Map();
  const calls = {
    unary: (path, _requests, _responses, handle) => handlers.set(path, handle),
    stream: (path, _requests, _responses, handle) => {
      streams.set(path, handle);
      handlers.set(path, async (request, caller) => {
        const responses = [];
        await handle({ requests: [request], write: (response) => responses.push(response) }, caller);
        return responses[0];
      });
    },
  };
  for (const add of [addKeys, addLeases, addAuth, addLocks, addElections, addWatches]) add(calls, backend);
  return {
    calls,
    call: (path, request, caller, client) => handlers.get(path)(request, caller, client),
    open: (path, stream, caller = {}) => streams.get(path)(stream, caller),
  };
}

/**
 * Servers that share a log in memory, without sockets and timers. As with a real log, a server applies the entries of others late:
 * when it proposes something or reads the latest state.
 */
export class Cluster {
  now = 0;
  /** Called before and after each request to the log. */
  onStep = () => {};
  /** Timers that are neither cancelled nor over. They fire only in `pass`. */
  timers = new Set();
  /** The members of the log, and calls that change them. Default: they cannot change. */
  consensus = { status: () => ({ leader: undefined }) };
  #entries = [];

  /** Lets time pass, and calls the timers that are due. */
  pass(ms) {
    this.now += ms;
    for (const timer of [...this.timers]) if (timer.at <= this.now && this.timers.delete(timer)) timer.act();
  }

  /** Lets time pass in steps of `ms` until a call has ended. Resolves with the response, or with the text of the error. */
  async outcomeOf(call, ms = 200) {
    let outcome = null;
    call.then(
      (response) => (outcome = { response }),
      (error) => (outcome = { response: error.message.replace("etcdserver: ", "") }),
    );
    for (let steps = 0; steps < 1_000; steps++) {
      await new Promise(setImmediate);
      if (outcome !== null) return outcome.response;
      this.pass(ms);
    }
    throw new Error("The call never ends.");
  }

  /** Lets time pass in several steps, between which the servers work. */
  async run(steps, ms = 200) {
    for (let i = 0; i < steps; i++) {
      this.pass(ms);
      await new Promise(setImmediate);
    }
  }

  /** `limits`: smaller limits for the store. */
  async server(id, limits = {}, clusterId = "1") {
    const wake = (at, act) => {
      const timer = { at, act };
      this.timers.add(timer);
      return () => this.timers.delete(timer);
    };
    const clock = { now: () => this.now, wall: () => this.now, wake };
    const transport = { id, open: () => silentChannel };
    const failed = new AbortController().signal;
    const disk = { list: async () => [] };
    const host = { id, epoch: 1, clock, disk, random: seededRandom(id), transport, failed, reach() {} };
    const openLog = async (_, { stateMachine }) => this.#open(stateMachine, id);
    const store = await openStore(
      host,
      openLog,
      { group: "store", voters: [id] },
      () => new Machine({ ...stateLimits, ...limits }),
    );
    const backend = new Backend(host, store, clusterId, id);
    return { backend, ...callsOf(backend) };
  }

  #open(machine, id) {
    let applied = 0;
    const catchUp = () => {
      let result = null;
      for (; applied < this.#entries.length; applied++) {
        const { command, time } = this.#entries[applied];
        result = machine.apply(machine.commands.decode(command), { index: applied + 1, time, term: 1 });
      }
      return result;
    };
    const step = async (act) => {
      this.onStep();
      const result = act();
      await undefined;
      this.onStep();
      return result;
    };
    return {
      ...this.consensus,
      propose: (command) =>
        step(() => {
          this.#entries.push({ command: machine.commands.encode(command), time: this.now });
          return catchUp();
        }),
      read: (query, { consistency }) =>
        step(() => {
          if (consistency !== "stale") catchUp();
          return machine.query(query);
        }),
      barrier: () => step(catchUp),
      status: () => {
        const status = this.consensus.status();
        const role = status.leader === id ? "leader" : "follower";
        return { ...status, role, appliedIndex: applied, commitIndex: applied };
      },
      metrics: () => ({}),
      [Symbol.asyncDispose]: async () => {},
    };
  }
}

/** Calls `act` before step `place` of the server's requests to the log, and holds that step back until `act` has ended. */
export function interject(server, place, act) {
  const { api } = server.backend;
  const progress = { steps: 0 };
  for (const name of ["read", "propose"]) {
    const request = api[name].bind(api);
    api[name] = async (...args) => {
      if (progress.steps++ === place) await act();
      const result = await request(...args);
      if (progress.steps++ === place) await act();
      return result;
    };
  }
  return progress;
}
