// A Prisma schema with its tables, and work that writes and reads each type of column.
const at = new Date("2024-03-09T22:30:00.123Z");
const bytes = new Uint8Array([0, 255, 39, 92, 120, 34]);
const doc = { list: [1, "two", null], text: 'a "b" \\ {c}' };

/** Each column has a twin whose name ends with `s`, which holds an array. */
const columns: Record<string, [prisma: string, sql: string, ...values: unknown[]]> = {
  small: ["Int @db.SmallInt", "smallint", -7, 0],
  big: ["BigInt", "bigint", 2n ** 60n + 1n, -1n],
  real: ["Float @db.Real", "real", 1.5],
  double: ["Float", "float8", 0.1 + 0.2, 1e300],
  exact: ["Decimal", "numeric(65, 30)", "12345678901234567890.000000001", "-0.5"],
  price: ["Decimal @db.Money", "money", "12.34"],
  flag: ["Boolean", "boolean", true, false],
  word: ["String", "text", 'a "b", \\ {c}\n é😀', "", "NULL", " "],
  short: ["String @db.VarChar(3)", "varchar(3)", "abc"],
  padded: ["String @db.Char(3)", "char(3)", "a"],
  uuid: ["String @db.Uuid", "uuid", "123e4567-e89b-12d3-a456-426614174000"],
  host: ["String @db.Inet", "inet", "192.0.2.1"],
  mask: ["String @db.VarBit(8)", "varbit(8)", "101"],
  at: ["DateTime @db.Timestamptz(3)", "timestamptz(3)", at, new Date(0)],
  wall: ["DateTime", "timestamp(3)", at, new Date("0987-01-02T03:04:05Z")],
  day: ["DateTime @db.Date", "date", at],
  time: ["DateTime @db.Time(3)", "time(3)", at],
  doc: ["Json", "jsonb", doc, "text", 1, [1, 2]],
  plain: ["Json @db.Json", "json", doc],
  blob: ["Bytes", "bytea", bytes, new Uint8Array()],
  mood: ["Mood", '"Mood"', "sad", "glad"],
};
const each = (line: (name: string, column: (typeof columns)[string]) => string, separator: string) =>
  Object.entries(columns)
    .map(([name, column]) => line(name, column))
    .join(separator);

export const schema = `generator client {
  provider = "prisma-client"
  output = "generated"
  importFileExtension = "ts"
}
datasource db {
  provider = "postgresql"
}
enum Mood {
  sad
  glad
}
model Account {
  id Int @id
  money Int
  entries Entry[]
  @@map("account")
}
model Entry {
  id Int @id @default(autoincrement())
  amount Int
  accountId Int
  account Account @relation(fields: [accountId], references: [id])
  @@map("entry")
}
model Item {
  id Int @id
  zoned DateTime? @db.Timetz(3)
  ${each((name, [type]) => `${name} ${type.replace(/^\w+/, "$&?")}\n${name}s ${type.replace(/^\w+/, "$&[]")}`, "\n")}
  @@map("item")
}
model Missing {
  id Int @id
}
model Outdated {
  id Int @id
  dropped Int?
}`;

export const tables = `
CREATE TYPE "Mood" AS ENUM ('sad', 'glad');
CREATE TABLE account (id int PRIMARY KEY, money int NOT NULL CHECK (money >= 0));
CREATE TABLE entry (id serial PRIMARY KEY, amount int NOT NULL, "accountId" int NOT NULL REFERENCES account);
CREATE TABLE item (id int PRIMARY KEY, zoned timetz(3), ${each((name, [, type]) => `"${name}" ${type}, "${name}s" ${type}[]`, ", ")});
CREATE TABLE "Outdated" (id int PRIMARY KEY, added int NOT NULL);
INSERT INTO account VALUES (1, 50), (2, 50)`;

/** Returns all results, and the text that the database has stored. */
export async function sample(db, Prisma): Promise<unknown[]> {
  const rowOf = (fields: (name: string, values: unknown[]) => object) =>
    Object.assign({}, ...Object.entries(columns).map(([name, [, , ...values]]) => fields(name, values)));
  const first = rowOf((name, values) => ({ [name]: values[0], [`${name}s`]: values }));
  const last = rowOf((name, values) => ({ [name]: values.at(-1), [`${name}s`]: [] }));
  return [
    await db.item.create({ data: { id: 1, zoned: at, ...first } }),
    await db.item.createMany({
      data: [
        { id: 2, ...last },
        { id: 3, doc: Prisma.JsonNull },
      ],
    }),
    await db.item.findMany({ orderBy: { id: "asc" } }),
    await db.item.findMany({
      where: { at, blob: bytes, mood: "sad", doc: { path: ["list"], array_contains: [1] } },
    }),
    await db.item.aggregate({
      _count: true,
      _sum: { big: true, exact: true },
      _avg: { small: true },
      _max: { at: true },
    }),
    await db.item.upsert({ where: { id: 2 }, create: { id: 2 }, update: { words: { push: "x" } } }),
    await db.$queryRaw`SELECT * FROM item ORDER BY id`,
    await db.$queryRaw`SELECT item::text FROM item ORDER BY id`,
    await db.$queryRaw`SELECT ${at}::timestamptz AS a, ${bytes}::bytea AS b, ${2n ** 60n}::bigint AS c, ${doc}::jsonb AS d,
      ${new Prisma.Decimal("1.5")}::numeric AS e, ${[1, 2]}::int[] AS f, ${null}::text AS g, ${[at]}::timestamp[] AS h`,
    await db.$queryRaw`SELECT '{1,NULL}'::int[] AS a, '[0:1]={x,NULL}'::text[] AS b, 'NaN'::float8 AS c, 7::oid AS d`,
    await db.$executeRaw`UPDATE item SET flag = ${true}`,
    await db.item.deleteMany({ where: { id: { in: [2, 3] } } }),
  ];
}
