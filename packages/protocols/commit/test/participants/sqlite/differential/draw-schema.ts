// Draws the schema of one database.

export const pick = (random, list) => list[random.between(0, list.length - 1)];
export const chance = (random, share) => random.float() < share;

const names = ["users", "sqlitelog", '"a ""b"" c\'s"', "größe"];
const types = ["", "INTEGER", "TEXT", "REAL", "BLOB", "NUMERIC", "TEXT COLLATE NOCASE"];
const constraints = [
  "",
  "",
  "",
  "UNIQUE",
  "UNIQUE",
  "UNIQUE ON CONFLICT IGNORE",
  "UNIQUE ON CONFLICT REPLACE",
];
const actions = ["CASCADE", "CASCADE", "SET NULL", "NO ACTION", "RESTRICT"];

/** The definition of the column `k`, the table's constraint, and its suffix. Only a key of `k` alone can be referred to. */
const keys = [
  ["INTEGER PRIMARY KEY"],
  ["INTEGER PRIMARY KEY"],
  ["INTEGER PRIMARY KEY AUTOINCREMENT"],
  ["TEXT PRIMARY KEY"],
  ["TEXT PRIMARY KEY COLLATE NOCASE"],
  ["TEXT PRIMARY KEY COLLATE RTRIM"],
  ["REAL PRIMARY KEY"],
  ["INTEGER PRIMARY KEY DESC"],
  ["PRIMARY KEY ON CONFLICT REPLACE"],
  ["PRIMARY KEY", "", "WITHOUT ROWID"],
  ["TEXT PRIMARY KEY COLLATE NOCASE", "", "WITHOUT ROWID"],
  ["TEXT COLLATE NOCASE", ", PRIMARY KEY (k COLLATE BINARY)", "WITHOUT ROWID"],
  ["TEXT", ", PRIMARY KEY (k COLLATE NOCASE)"],
  ["", ", PRIMARY KEY (notes, k)"],
  ["REAL", ", PRIMARY KEY (notes, k)", "WITHOUT ROWID"],
  [""],
];

function drawTable(random, name, earlier) {
  const [key, constraint = "", suffix = ""] = pick(random, keys);
  const parents = earlier.filter(({ isParent }) => isParent);
  const deferred = pick(random, ["", "DEFERRABLE INITIALLY DEFERRED"]);
  const reference =
    parents.length > 0 && chance(random, 0.6)
      ? `REFERENCES ${pick(random, parents).name} ON DELETE ${pick(random, actions)} ON UPDATE ${pick(random, actions)} ${deferred}`
      : "";
  const generated = pick(random, ["", "", "twice AS (a || a),", "kind AS (typeof(a)) STORED,"]);
  const columns = `k ${key}, a ${pick(random, types)} ${pick(random, constraints)}, ${generated} notes ${pick(random, types)}, parent ${reference}`;
  return {
    name,
    hasRowid: suffix === "",
    hasIntegerKey: /^INTEGER PRIMARY KEY(?! DESC)/.test(key),
    isParent: key.includes("PRIMARY"),
    sql: `CREATE TABLE ${name} (${columns}${constraint}) ${suffix}`,
  };
}

/** `ticket()` counts its calls, so a trigger that runs twice leaves two rows. */
function drawTrigger(random, index, tables) {
  const { name, hasRowid } = pick(random, tables);
  const event = pick(random, ["INSERT", "INSERT", "UPDATE", "DELETE"]);
  const row = event === "DELETE" ? "OLD" : "NEW";
  const [time, body] = pick(random, [
    ["AFTER", `INSERT INTO audit VALUES ('#' || ticket(), ${row}.notes)`],
    ["AFTER", `INSERT INTO audit VALUES ('#' || ticket(), ${row}.${hasRowid ? "rowid" : "k"})`],
    ["AFTER", `UPDATE ${pick(random, tables).name} SET notes = ticket() WHERE k = ${row}.k`],
    ["AFTER", `DELETE FROM ${pick(random, tables).name} WHERE a = ${row}.k`],
    ["BEFORE", `SELECT RAISE(IGNORE) WHERE ${row}.a = 3`],
  ]);
  return `TRIGGER trigger${index} ${time} ${event} ON main.${name} BEGIN ${body}; END`;
}

export function drawSchema(random) {
  const tables = [];
  for (const name of names.slice(random.between(0, 2))) tables.push(drawTable(random, name, tables));
  const triggers = Array.from({ length: random.between(0, 3) }, (_, i) => drawTrigger(random, i, tables));
  const stored = [
    `PRAGMA encoding = '${pick(random, ["UTF-8", "UTF-8", "UTF-8", "UTF-16le", "UTF-16be"])}'`,
    ...tables.map(({ sql }) => sql),
    "CREATE TABLE audit (id TEXT PRIMARY KEY, note)",
    "CREATE TABLE spare (id TEXT PRIMARY KEY, note)",
    `CREATE VIEW front AS SELECT k, a FROM ${tables[0].name}`,
    `CREATE TRIGGER through INSTEAD OF INSERT ON front BEGIN INSERT INTO ${tables[0].name} (k, a) VALUES (NEW.k, NEW.a); END`,
    ...triggers.map((trigger) => `CREATE ${trigger}`),
  ];
  if (chance(random, 0.2))
    stored.push(`CREATE UNIQUE INDEX part ON ${pick(random, tables).name} (lower(notes)) WHERE a > 2`);
  const hasSearch = chance(random, 0.3);
  const isIndexed = hasSearch && chance(random, 0.3);
  if (hasSearch) stored.push("CREATE VIRTUAL TABLE notes USING fts5(body)");
  if (isIndexed)
    stored.push(
      `CREATE TRIGGER indexes AFTER INSERT ON ${tables[0].name} BEGIN INSERT INTO notes VALUES (quote(NEW.a)); END`,
    );
  // These run on each new connection of the participant.
  const temporary = [];
  if (chance(random, 0.2)) temporary.push("CREATE TEMP TABLE scratch (id INTEGER PRIMARY KEY, note)");
  if (chance(random, 0.15)) temporary.push(`CREATE TEMP ${drawTrigger(random, 9, tables)}`);
  return {
    tables,
    stored,
    temporary,
    hasSearch,
    isIndexed,
    hasArchive: chance(random, 0.15),
    options: { defensive: chance(random, 0.5), enableForeignKeyConstraints: chance(random, 0.9) },
  };
}
