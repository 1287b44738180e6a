// Draws statements. One with `isSpecial` does more than change rows of the main database, so it may be refused.
import { chance, pick } from "./draw-schema.ts";

const common = ["1", "2", "3", "4", "5", "'a'", "'A'", "'b'", "'B'", "NULL"];
const rare = [
  "1.0",
  "2.5",
  "-0.0",
  "1e999",
  "'a '",
  "'1'",
  "''",
  "x''",
  "x'61'",
  "x'90'",
  "x'91'",
  "'ü'",
  "9007199254740993",
  "CAST(x'ff0061dc' AS TEXT)",
  "char(97, 0, 98)",
];
const bound = [1, 2n, 2.5, "a", "B", "", null, new Uint8Array([0, 255]), 2n ** 62n];
const conflicts = ["", "", "", "OR IGNORE", "OR REPLACE"];

const literal = (random) => pick(random, chance(random, 0.8) ? common : rare);

export function drawInsert(random, { tables }) {
  const row = () => `(${Array.from({ length: 4 }, () => literal(random))})`;
  const rows = Array.from({ length: random.between(1, 3) }, row);
  return {
    text: `INSERT ${pick(random, conflicts)} INTO ${pick(random, tables).name} (k, a, notes, parent) VALUES ${rows}`,
  };
}

export function drawWrite(random, schema) {
  const [{ name, hasRowid }, other] = [pick(random, schema.tables), pick(random, schema.tables).name];
  const column = () => pick(random, ["k", "a", "notes", "parent"]);
  const where = () =>
    pick(random, ["", `WHERE ${column()} IS ${literal(random)}`, `WHERE ${column()} > ${literal(random)}`]);
  const update = `UPDATE ${pick(random, conflicts)} ${name} SET`;
  const values = (length) => Array.from({ length }, () => pick(random, bound));
  const drawn = pick(random, [
    () => drawInsert(random, schema),
    () => drawInsert(random, schema),
    () => ({ text: `INSERT INTO ${name} (k, a, notes) VALUES (?, ?, ?)`, values: values(3) }),
    () => ({
      text: `${update} a = :a WHERE k > ? -- or ?`,
      values: [{ a: pick(random, bound) }, ...values(1)],
    }),
    () => `INSERT INTO ${name} (k, a) VALUES ('row ' || ticket(), ticket()), ('row ' || ticket(), ticket())`,
    () => `INSERT INTO ${name} (a) VALUES (ticket()) RETURNING k`,
    () =>
      `INSERT INTO ${name} (k, a, notes) VALUES (${literal(random)}, ${literal(random)}, 1) ON CONFLICT DO UPDATE SET notes = excluded.a`,
    () =>
      `INSERT OR IGNORE INTO ${name} (k, a, notes) SELECT a, k, notes FROM ${other} ORDER BY 1, 2, 3 LIMIT 3`,
    () => `INSERT INTO front VALUES (${literal(random)}, ${literal(random)})`,
    () => `${update} ${column()} = ${literal(random)} ${where()}`,
    () => `${update} ${column()} = ${literal(random)} ${where()}`,
    () =>
      `${update} k = ${pick(random, ["upper(k)", "lower(k)", "k + 1", "k - 1", "-k", "k * 1.0"])} ${where()}`,
    () => `${update} a = ${pick(random, ["-a", "1 - a", "upper(a)", "notes"])} ${where()}`,
    () => `${update} ${hasRowid ? "rowid = rowid + 7" : "notes = ticket()"} ${where()}`,
    () => `${update} added = ${pick(random, ["NULL", "5", "6"])} ${where()}`,
    () => `DELETE FROM ${name} ${where()}`,
  ])();
  return typeof drawn === "string" ? { text: drawn } : drawn;
}

function drawSpecial(random, { tables }) {
  const { name } = pick(random, tables);
  const texts = pick(random, [
    [`PRAGMA ${pick(random, ["user_version", "application_id"])} = ${random.between(1, 9)}`],
    ["INSERT INTO scratch (note) VALUES (1)"],
    [`INSERT INTO archive.${pick(random, ["keyed", "keyless"])} (note) VALUES (1)`],
    ["INSERT INTO notes VALUES ('apple pie')"],
    ["DELETE FROM notes"],
    ["ANALYZE"],
    [`CREATE TABLE made${random.between(1, 3)} (note)`],
    ["CREATE TEMP TABLE kept AS SELECT 1 AS note"],
    ["DROP TABLE scratch", "CREATE TEMP TABLE scratch (id INTEGER PRIMARY KEY, note)"],
    [`ALTER TABLE ${name} RENAME parent TO owner`, `ALTER TABLE ${name} RENAME owner TO parent`],
  ]);
  return texts.map((text) => ({ text, isSpecial: true }));
}

/** Statements that SQLite would run with other values than they have, or without effect. */
function drawWrong(random, { tables }) {
  const text = `UPDATE ${pick(random, tables).name} SET notes = ? WHERE k IS NOT ?`;
  const wrong = pick(random, [
    { text, values: [new Date(0), 7] },
    { text, values: [7] },
    { text, values: [Number.NaN, 7] },
    { text: text.replace("?", ":notes"), values: [{}, 7] },
    { text: "PRAGMA foreign_keys = OFF", isWrongIf: "enableForeignKeyConstraints" },
  ]);
  return { ...wrong, isWrong: true };
}

export function drawTransaction(random, schema) {
  const { name } = pick(random, schema.tables);
  return Array.from({ length: random.between(1, 6) }, () => {
    if (chance(random, 0.03)) return drawSpecial(random, schema);
    if (chance(random, 0.01)) return drawWrong(random, schema);
    if (chance(random, 0.85)) return drawWrite(random, schema);
    const write = drawWrite(random, schema);
    return pick(random, [
      ["SAVEPOINT a", write, "ROLLBACK TO a"],
      ["SAVEPOINT a", write, "RELEASE a"],
      [`SELECT k, a FROM ${name} ORDER BY 1, 2`],
      [1, 2, 3].flatMap(() => [
        "INSERT INTO audit (id) VALUES ('order ' || ticket())",
        `INSERT INTO ${name} (a, notes) VALUES (ticket(), last_insert_rowid())`,
      ]),
      ["PRAGMA defer_foreign_keys = ON", write],
      [`UPDATE ${name} SET a = -a`, `UPDATE ${name} SET a = 1 - a`],
      [`INSERT INTO ${name} (a) VALUES (-99)`, `DELETE FROM ${name} WHERE a = -99`],
      [pick(random, ["UPDATE sqlite_sequence SET seq = seq + 10", "DELETE FROM sqlite_sequence"]), write],
      [
        "CREATE TEMP TABLE brief AS SELECT 1 AS note",
        "INSERT INTO spare SELECT ticket(), note FROM brief",
        "DROP TABLE brief",
      ],
    ]).map((one) => (typeof one === "string" ? { text: one } : one));
  }).flat();
}

/** What another connection does between transactions. */
export function drawMigration(random, { tables }) {
  return pick(random, [
    `ALTER TABLE ${pick(random, tables).name} ADD added REAL DEFAULT 5`,
    `ALTER TABLE ${pick(random, tables).name} ADD added REAL DEFAULT 5`,
    "DROP TABLE spare",
    "CREATE TABLE spare (id, note)",
    "ALTER TABLE spare RENAME TO moved; CREATE VIEW spare AS SELECT * FROM moved",
    "VACUUM",
  ]);
}
