// Database servers in virtual time. They know only the statements that the participants send.
import { EventEmitter } from "node:events";
import { VirtualTime } from "./virtual-time.ts";

const never = new Promise(() => {});
/** A server takes this long to end a session. */
const endMs = 150;

/**
 * What can happen to a statement. After `lost`, `unanswered` and `late`, the connection is half-open: the server keeps the session
 * even if the client closes it. After `reset`, only the client knows that the connection is broken. After `cancelled`, the
 * statement has taken effect, but the server reports an error.
 */
export const faults = ["lost", "unanswered", "late", "reset", "reset after", "slow", "refused", "cancelled"];

class FakeServer {
  clock = new VirtualTime();
  sessions = new Set();
  prepared = new Map();
  commits = 0;
  /** The statements so far, and the fault for some of their indexes. */
  statements = [];
  faults = new Map();
  /** What the participant has done wrong. */
  mistakes = [];
  idle = [];
  inUse = 0;
  #waiting = [];
  #pids = 0;

  constructor(poolSize = 4) {
    this.poolSize = poolSize;
  }

  async acquire() {
    while (this.inUse >= this.poolSize) await new Promise((resolve) => this.#waiting.push(resolve));
    this.inUse++;
    const session = this.idle.pop() ?? {
      pid: ++this.#pids,
      client: new EventEmitter(),
      pending: 0,
      locks: new Set(),
      writes: 0,
    };
    if (!session.isUsed) this.sessions.add(session);
    return Object.assign(session, { isUsed: true, isOut: true });
  }

  release(session, closes) {
    if (!session.isOut) return void this.mistakes.push("a connection was released twice");
    session.isOut = false;
    this.inUse--;
    this.#waiting.shift()?.();
    if (closes) {
      session.isClosed = true;
      if (!session.isBroken && !session.isActive) this.end(session);
    } else if (session.isBroken || session.pending > 0 || session.work || session.locks.size > 0)
      this.mistakes.push("a connection went back to the pool broken, busy or with a transaction");
    else this.idle.push(session);
  }

  kill(session) {
    this.clock.wake(this.clock.time + endMs, () => this.end(session));
  }

  async send(session, text, values, mayFail = true) {
    if (session.isClosed) throw new Error("The connection is closed.");
    if (!session.isOut) this.mistakes.push("a connection was used after its release");
    if (session.isBroken) return session.isBroken === "reset" ? Promise.reject(new Error("reset")) : never;
    const fault = mayFail && this.faults.get(this.statements.push(text) - 1);
    const execute = async () => {
      if (!this.sessions.has(session)) throw new Error("The server has closed the connection.");
      return this.execute(session, text, values);
    };
    if (fault === "refused") throw this.refuse(session, text);
    if (fault === "cancelled") throw await execute().then(() => this.cancel(session));
    if (fault === "slow") {
      session.isActive = ++session.pending;
      await this.clock.sleep(12_000);
      session.isActive = --session.pending;
    }
    if (!fault || fault === "slow") return execute();
    session.isBroken = fault.startsWith("reset") ? "reset" : "silent";
    if (fault === "unanswered" || fault === "reset after") await execute().catch(() => {});
    if (fault === "late")
      void this.clock
        .sleep(40_000)
        .then(execute)
        .catch(() => {});
    return fault.startsWith("reset") ? Promise.reject(new Error("reset")) : never;
  }

  /** The transactions that hold locks. */
  get open() {
    return [
      ...this.prepared.keys(),
      ...[...this.sessions].filter(({ work }) => work?.hasChanges).map(({ pid }) => pid),
    ];
  }
}

const pgError = (code) => Object.assign(new Error(code), { severity: "ERROR", code });

export class FakePostgres extends FakeServer {
  /** A pooler hides the server's process. */
  hasPooler = false;
  /** Whether a text can have several statements. */
  returnsAllResults = true;
  #outcomes = [];

  pool = {
    connect: async () => {
      const session = await this.acquire();
      return Object.assign(session.client, {
        processID: this.hasPooler ? 0 : session.pid,
        query: (text, values) => this.send(session, text, values),
        release: (closes) => this.release(session, closes),
      });
    },
    query: async (text, values) => {
      const session = await this.acquire();
      return this.send(session, text, values, false).finally(() => this.release(session, false));
    },
  };

  end(session) {
    this.sessions.delete(session);
    this.#finish(session, "aborted");
  }

  refuse(session, text) {
    if (/^(PREPARE|COMMIT$)/.test(text)) this.#finish(session, "aborted");
    else if (session.work) session.work.hasFailed = true;
    return pgError("53100");
  }

  cancel({ work }) {
    if (work) work.hasFailed = true;
    return pgError("57014");
  }

  #finish(holder, outcome) {
    const { work } = holder;
    holder.work = undefined;
    if (work?.hasChanges) this.#outcomes[work.xid] = outcome;
    if (work?.hasChanges && outcome === "committed") this.commits++;
  }

  execute(session, text, values = []) {
    if (this.returnsAllResults && text.includes("; "))
      return text.split("; ").map((statement) => this.execute(session, statement));
    const { work } = session;
    const gid = /'(coterie:.*)'/.exec(text)?.[1];
    const named = [...this.sessions].filter(
      ({ pid, work }) => pid === values[0] || (values[2] && work?.name === values[2]),
    );
    const answer = (...rows) => ({ command: text.split(" ")[0], rows, rowCount: rows.length });
    if (/^(COMMIT|ROLLBACK) PREPARED/.test(text)) {
      if (work) throw pgError("25001");
      if (!this.prepared.has(gid)) throw pgError("42704");
      this.#finish(this.prepared.get(gid), text.startsWith("COMMIT") ? "committed" : "aborted");
      this.prepared.delete(gid);
    } else if (text === "ROLLBACK" || (work?.hasFailed && /^(COMMIT|PREPARE)/.test(text))) {
      this.#finish(session, "aborted");
      return { ...answer(), command: "ROLLBACK" };
    } else if (work?.hasFailed) throw pgError("25P02");
    else if (text === "COMMIT") this.#finish(session, "committed");
    else if (text === "BEGIN") session.work = {};
    else if (text.startsWith("SET LOCAL application_name")) work.name = /'(.*)'/.exec(text)[1];
    else if (text.startsWith("SAVEPOINT")) return answer();
    else if (text.startsWith("UPDATE")) {
      Object.assign(work, { hasChanges: true, xid: this.#outcomes.push("in progress") - 1 });
      return { ...answer(), rowCount: 1 };
    } else if (text.startsWith("PREPARE")) {
      this.prepared.set(gid, { work });
      session.work = undefined;
    } else if (/^SELECT (pid|pg_backend_pid)/.test(text)) return answer({ pid: session.pid, started: "1" });
    else if (text.startsWith("SELECT txid_current"))
      return answer({ xid: work.hasChanges ? `${work.xid}` : null, position: null });
    else if (text.startsWith("SELECT txid_status")) return answer({ status: this.#outcomes[values[0]] });
    else if (text.startsWith("SELECT state"))
      return answer(...named.map(({ isActive }) => ({ state: isActive ? "active" : "idle" })));
    else if (text.startsWith("SELECT gid"))
      return answer(...[...this.prepared.keys()].map((gid) => ({ gid })));
    else if (text.startsWith("SELECT pg_terminate_backend"))
      return answer(...named.map((one) => this.kill(one)));
    else if (text.startsWith("SELECT")) return answer({ standbys: "" });
    else throw new Error(`The fake server does not know ${text}`);
    return answer();
  }
}

const xaError = (errno) => Object.assign(new Error(`${errno}`), { errno, sqlState: "XA000" });

export class FakeMysql extends FakeServer {
  settings = ["11.4.2-MariaDB", 1, 0, 0];
  autocommit = 1;

  pool = {
    getConnection: async () => {
      const session = await this.acquire();
      return {
        query: async ({ sql }) => [await this.send(session, sql)],
        release: () => this.release(session, false),
        destroy: () => this.release(session, true),
      };
    },
  };

  /** The session's lock is free before other sessions can end its prepared transaction. */
  end(session) {
    this.sessions.delete(session);
    this.clock.wake(this.clock.time + 50, () => (session.work = undefined));
  }

  refuse() {
    return xaError(1105);
  }

  cancel() {
    return xaError(1317);
  }

  execute(session, sql) {
    const { work } = session;
    const lock = /LOCK\('(.*?)'/.exec(sql)?.[1];
    const holder = [...this.sessions].find(({ locks }) => locks.has(lock));
    const [, verb, ...parts] = /^XA (\w+) '(.*)', '(.*)'/.exec(sql) ?? [];
    const xid = parts.join("");
    if (verb === "START") session.work = { xid, state: "active" };
    else if (verb === "END" || verb === "PREPARE") {
      if (work?.state !== (verb === "END" ? "active" : "idle")) throw xaError(1399);
      work.state = verb === "END" ? "idle" : "prepared";
      if (verb === "PREPARE") this.prepared.set(xid, { work, owner: session });
    } else if (verb) {
      const found = this.prepared.get(xid);
      const ended = work ?? (found?.owner.work === undefined ? found?.work : undefined);
      if (ended?.xid !== xid) throw xaError(1397);
      if (
        ended.state === "active" ||
        (verb === "COMMIT" && (ended.state === "idle") !== sql.endsWith("PHASE"))
      )
        throw xaError(1399);
      if (verb === "COMMIT" && ended.hasChanges) this.commits++;
      session.work = undefined;
      this.prepared.delete(xid);
    } else if (sql === "XA RECOVER") return [...this.prepared.keys()].map((name) => [0x636f7465, 0, 0, name]);
    else if (sql.includes("read_only, GET_LOCK")) {
      session.locks.add(lock);
      return [[0, 0, 1, 1, null]];
    } else if (sql.startsWith("DO RELEASE_LOCK")) session.locks.delete(lock);
    else if (/^(UPDATE|SELECT pay)/.test(sql)) work.hasChanges = ++session.writes;
    else if (sql.startsWith("SHOW")) return [[session.writes]];
    else if (sql.startsWith("KILL")) {
      const named = [...this.sessions].find(({ pid }) => sql.endsWith(` ${pid}`));
      if (named === undefined) throw xaError(1094);
      this.kill(named);
    } else if (sql.startsWith("SELECT IS_USED_LOCK")) return [[holder?.pid ?? null]];
    else if (sql.includes("command <> 'Sleep'")) return holder?.isActive ? [[1]] : [];
    else if (sql.includes("@@autocommit")) return [[this.autocommit]];
    else if (sql.includes("VERSION()")) return [this.settings];
    else if (/^SELECT (DATABASE|@@read_only)/.test(sql)) return [[0]];
    else if (!/^(SELECT|SET autocommit)/.test(sql)) throw new Error(`The fake server does not know ${sql}`);
    return [];
  }
}
