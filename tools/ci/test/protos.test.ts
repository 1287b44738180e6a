import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { breakingChanges, writeImage } from "../protos.ts";

/** A workspace with one message. `write` sets its fields. */
function workspace(t) {
  const folder = temporaryFolder(t);
  const project = join(folder, "packages/protocols/a");
  mkdirSync(join(project, "proto"), { recursive: true });
  const write = (fields) =>
    writeFileSync(join(project, "proto/a.proto"), `syntax = "proto3"; package a; message Vote { ${fields} }`);
  write("uint64 term = 1; uint64 index = 2;");
  return { folder, image: join(folder, "released.binpb"), write };
}

test("a released field keeps its number, and a message may grow [slow]", (t) => {
  const { folder, image, write } = workspace(t);
  writeImage(folder, image);
  const changesOf = (fields) => {
    write(fields);
    return breakingChanges(folder, image).join("\n");
  };
  t.is(changesOf("uint64 term = 1; uint64 index = 2; bool is_early = 3;"), "");
  t.regex(changesOf("uint64 term = 1; uint64 index = 3;"), /field "2" with name "index"/);
  t.regex(changesOf("uint64 term = 2; uint64 index = 1;"), /changed name from "term" to "index"/);
});

test("the check fails without the release's image [slow]", (t) => {
  const { folder, image } = workspace(t);
  t.throws(() => breakingChanges(folder, image), { message: /buf has failed/ });
});
