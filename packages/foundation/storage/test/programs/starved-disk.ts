// Uses a disk while the process has no free file descriptor for a moment, and prints what was stored.
import { closeSync, openSync } from "node:fs";
import { fileDisk, openAtomicFile } from "../../src/index.ts";

const disk = fileDisk(process.argv[2]!);
const file = await openAtomicFile(disk, "folder/value");
const held: number[] = [];
try {
  for (;;) held.push(openSync("/dev/null", "r"));
} catch {
  setTimeout(() => {
    for (const fd of held) closeSync(fd);
  }, 50);
}
await Promise.all([file.replace(Buffer.from("stored")), disk.list("folder"), disk.syncFolder("folder")]);
console.log(Buffer.from((await openAtomicFile(disk, "folder/value")).value!).toString());
