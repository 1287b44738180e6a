// Counts the words of all text files in a folder, with a part of the files in each process:
//   npx @coterie/mpi -n 4 words.ts FOLDER
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { world } from "@coterie/mpi";

type Counts = Map<string, number>;

await using comm = await world();
const folder = process.argv[2] ?? ".";
const texts = (await readdir(folder)).filter((name) => /\.(md|txt)$/.test(name));
const parts = Array.from({ length: comm.size }, (_, i) => texts.filter((_, j) => j % comm.size === i));

const mine: Counts = new Map();
for (const name of await comm.scatter(comm.rank === 0 ? parts : undefined))
  for (const word of (await readFile(join(folder, name), "utf8")).toLowerCase().match(/\p{L}+/gu) ?? [])
    mine.set(word, (mine.get(word) ?? 0) + 1);

const all = await comm.reduce(mine, (some, more) => {
  for (const [word, count] of more) some.set(word, (some.get(word) ?? 0) + count);
  return some;
});
const most = [...(all ?? [])].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1)).slice(0, 5);
if (comm.rank === 0) console.log(most.map(([word, count]) => `${count} ${word}`).join("\n"));
