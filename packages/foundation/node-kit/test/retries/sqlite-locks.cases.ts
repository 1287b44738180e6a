import test from "ava";
import { isSqliteLocked, retryWhileSqliteIsLocked } from "../../src/index.ts";

/** A connection that knows only its busy timeout. Its rows are arrays of bigints, as some options of the drivers make them. */
function connectionWith(busyMs) {
  const connection = {
    busyMs,
    prepare: (sql) => ({
      all() {
        connection.busyMs = Number(sql.split("=")[1] ?? connection.busyMs);
        return [[BigInt(connection.busyMs)]];
      },
    }),
  };
  return connection;
}
const locked = new Error("database is locked");

test("a statement is repeated while SQLite is locked, and the busy timeout is off only during each attempt", async (t) => {
  for (const [busyMs, timeoutMs, errors, expected, attempts] of [
    [600_000, undefined, [locked, locked], "done", 3],
    [0, 600_000, [locked], "done", 2],
    [0, undefined, [locked], locked.message, 1],
    [600_000, 0, [locked], locked.message, 1],
    [600_000, undefined, [locked, new Error("no such table")], "no such table", 2],
  ]) {
    const [connection, during] = [connectionWith(busyMs), []];
    const act = () => {
      during.push(connection.busyMs);
      if (errors.length > 0) throw errors.shift();
      return "done";
    };
    const ended = retryWhileSqliteIsLocked(connection, act, timeoutMs).catch(({ message }) => message);
    t.deepEqual([during, connection.busyMs], [[0], busyMs]);
    t.deepEqual([await ended, during, connection.busyMs], [expected, Array(attempts).fill(0), busyMs]);
  }
  t.false(isSqliteLocked(undefined));
});

test("the timeout counts from the first attempt, and a busy timeout that was changed meanwhile is kept", async (t) => {
  const connection = connectionWith(600_000);
  const ended = retryWhileSqliteIsLocked(connection, () => {
    throw locked;
  });
  connection.busyMs = 40;
  await t.throwsAsync(ended, { is: locked });
  t.is(connection.busyMs, 40);
});
