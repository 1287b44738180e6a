// Runs the same drawn transactions through participants and through plain SQLite, and compares the databases.
import { inspect, isDeepStrictEqual } from "node:util";
import { seededRandom } from "@coterie/host";
import { transactionId } from "../../../../src/core/transaction-id.ts";
import { sqlite } from "../../../../src/index.ts";
import { diskHost } from "../../../support/disk-host.ts";
import { DatabaseFile } from "./database-file.ts";
import { chance, drawSchema } from "./draw-schema.ts";
import { drawInsert, drawMigration, drawTransaction, drawWrite } from "./draw-statements.ts";

const attempt = (act) => {
  try {
    return { result: act() };
  } catch (error) {
    return { error };
  }
};

/** Removes each line of `lines` once. */
function without(all, lines) {
  const left = [...all];
  for (const line of lines) if (left.includes(line)) left.splice(left.indexOf(line), 1);
  return left;
}

function expectSame(what, actual, expected) {
  if (isDeepStrictEqual(actual.toSorted(), expected.toSorted())) return;
  throw new Error(
    `${what}: ${inspect({ extra: without(actual, expected), missing: without(expected, actual) })}`,
  );
}

/** A participant's database, and its twin that plain SQLite writes. */
class Twins {
  constructor(name, random, log, folder) {
    const schema = drawSchema(random);
    const [tested, plain] = [
      new DatabaseFile(schema, { folder }),
      new DatabaseFile(schema, { isPlain: true }),
    ];
    Object.assign(this, { name, random, schema, tested, plain, log: (text) => log.push(`${name}: ${text}`) });
    this.log([...schema.stored, ...schema.temporary, inspect(schema.options)].join(";\n"));
    for (let i = 0; i < 8; i++) this.outside(drawInsert(random, schema).text);
  }

  outside(text) {
    const [first, second] = [this.tested, this.plain].map(
      ({ other }) => attempt(() => other.exec(text)).error?.message,
    );
    if (second === undefined) this.log(`outside: ${text}`);
    if (first !== second)
      throw new Error(`another connection gets "${first}" instead of "${second}" for ${text}`);
  }

  async start() {
    this.participant = sqlite({ name: this.name, database: this.tested.own });
    return (await this.participant.recover(diskHost())).map(({ transaction }) => transaction);
  }

  /** Skips the statements that fail in plain SQLite. Rejects with a refusal, and sets `difference` for other faults. */
  async work(id) {
    const { tested, plain } = this;
    this.statements = [];
    plain.own.exec("BEGIN");
    const drawn = drawTransaction(this.random, this.schema);
    for (const statement of [{ text: "SELECT 1" }, ...drawn]) {
      const { text, values = [], isWrong, isWrongIf } = statement;
      if (isWrongIf && !this.schema.options[isWrongIf]) continue;
      tested.tickets = plain.tickets;
      const named = text.includes(":") ? values : [{}, ...values];
      const { result, error } = isWrong ? {} : plain.attempt(text, named);
      if (error) continue;
      this.log(`${text} ${values.length > 0 ? inspect(values) : ""}`);
      this.statements.push(statement);
      const { rows } = await this.participant.perform(id, { text, values }).catch((refusal) => {
        if (!isWrong) this.difference = `a valid statement fails: ${refusal.message}`;
        throw refusal;
      });
      if (isWrong) this.difference = "a statement ran with other values or settings than it has";
      else if (!isDeepStrictEqual(rows, result)) this.difference = `other rows: ${inspect([rows, result])}`;
    }
  }

  /** Returns the kind of a refusal that the manual allows, and throws for any other. */
  explain(error, isPrepared) {
    const { plain, schema, statements } = this;
    if (statements.at(-1).isWrong) return "wrong values or settings";
    if (/FOREIGN KEY/.test(error.message) && attempt(() => plain.own.exec("COMMIT")).error)
      return "plain SQLite fails too";
    if (isPrepared && statements.some(({ isSpecial }) => isSpecial))
      return "more than rows of the main database";
    if (isPrepared && schema.isIndexed && /virtual table/.test(error.message)) return "a full-text index";
    const replaces = /REPLACE/.test([...schema.stored, ...statements.map(({ text }) => text)].join());
    if (isPrepared && replaces && /REPLACE.*primary key/.test(error.message))
      return "REPLACE of a row without a key";
    throw new Error(`an ordinary transaction is refused: ${error.message}`);
  }

  /** Lets another connection write, and returns the rows that it has added and removed. */
  interfere() {
    const { tested, random, schema } = this;
    const { text, values = [] } = chance(random, 0.1) ? { text: "VACUUM" } : drawWrite(random, schema);
    const contents = () => tested.contents({ hasRowids: false, homes: ["main"], database: tested.other });
    const before = contents();
    tested.tickets += 500;
    if (
      text.includes(":") ||
      attempt(() => tested.other.prepare(text, { readBigInts: true }).run({}, ...values)).error
    )
      return undefined;
    this.log(`after the vote: ${text} ${inspect(values)}`);
    const after = contents();
    return {
      added: without(after, before),
      removed: without(before, after),
      brokenLinks: tested.brokenLinks(),
    };
  }

  compare(direct, homes) {
    const { tested, plain } = this;
    if (tested.damage() !== plain.damage())
      throw new Error(`damage: ${tested.damage()} instead of ${plain.damage()}`);
    if (direct === undefined)
      return expectSame("the databases differ", tested.contents({ homes }), plain.contents({ homes }));
    const options = { hasRowids: false, homes: ["main"] };
    // An insertion without rows adds a counter of 0, which means the same as none.
    const counted = (lines) => lines.filter((line) => !/sqlite_sequence.*integer 0$/.test(line));
    const expected = counted([...plain.contents(options), ...direct.added]);
    expectSame("a write is lost", counted([...tested.contents(options), ...direct.removed]), expected);
    if (
      this.schema.options.enableForeignKeyConstraints &&
      tested.brokenLinks() > plain.brokenLinks() + direct.brokenLinks
    )
      throw new Error("a foreign key is broken");
  }

  [Symbol.dispose]() {
    this.tested[Symbol.dispose]();
    this.plain[Symbol.dispose]();
  }
}

/** Returns false once another connection has written to only one twin. */
async function transact(id, all, random, count, log) {
  const isPrepared = all.length > 1 || chance(random, 0.7);
  log.push(isPrepared ? "-- prepared" : "-- in one phase");
  const voters = [];
  let [current] = all;
  try {
    for (current of all) await current.work(id);
    for (current of all) {
      if (current.difference) break;
      const others = all.filter((one) => one !== current).map(({ name }) => ({ node: "a", name }));
      if (!isPrepared) await current.participant.commitAlone(id);
      else if ((await current.participant.prepare(id, others)) === "yes") voters.push(current);
    }
  } catch (error) {
    if (!current.difference) count(`refused: ${current.explain(error, isPrepared)}`);
    for (const twins of all) {
      if (twins.difference) throw new Error(twins.difference);
      await twins.participant.abort(id);
      attempt(() => twins.plain.own.exec("ROLLBACK"));
      twins.compare();
    }
    return true;
  }
  let goesOn = true;
  const isCommitted = !isPrepared || chance(random, 0.95);
  for (const twins of all) {
    if (twins.difference) throw new Error(twins.difference);
    const hasVoted = voters.includes(twins);
    const isKilled = hasVoted && chance(random, 0.3);
    const direct = hasVoted && isCommitted && chance(random, 0.15) ? twins.interfere() : undefined;
    twins.plain.own.exec(isCommitted ? "COMMIT" : "ROLLBACK");
    if (isKilled) {
      twins.log("killed");
      count("killed after the vote");
      for (const file of [twins.tested, twins.plain]) file.reopen();
      expectSame("the vote is lost", await twins.start(), [id]);
    }
    if (hasVoted) await twins.participant[isCommitted ? "commit" : "abort"](id);
    twins.compare(direct);
    if (direct) count("written by another connection after the vote");
    goesOn &&= direct === undefined;
  }
  count(isCommitted ? "committed" : "aborted after the vote");
  return goesOn;
}

/** Rejects at the first difference, with the steps that led to it. Adds the outcomes to `counts`. */
export async function compareWithSqlite(seed, counts, folder) {
  const random = seededRandom(seed);
  const log = [];
  const count = (what) => counts.set(what, (counts.get(what) ?? 0) + 1);
  const all = ["shop", "bank"]
    .slice(random.between(0, 1))
    .map((name) => new Twins(name, random.fork(name), log, folder));
  try {
    for (const twins of all) await twins.start();
    for (let serial = 1, goesOn = true; goesOn && serial <= 8; serial++) {
      for (const twins of all) {
        twins.tested.tickets = twins.plain.tickets = serial * 1_000;
        if (chance(random, 0.15)) twins.outside(drawMigration(random, twins.schema));
      }
      count("transactions");
      goesOn = await transact(
        transactionId({ node: "a", log: "log", startedAt: 1_000, serial }),
        all,
        random,
        count,
        log,
      );
    }
  } catch (error) {
    throw Object.assign(new Error(`Seed ${seed}: ${error.message}`, { cause: error }), {
      steps: log.join("\n"),
    });
  } finally {
    for (const twins of all) twins[Symbol.dispose]();
  }
}
