// Rejects words that hide who acts, in source, tests and documents. Name the actor instead: the caller, the leader, a client.
// It also keeps the older names of jobs and workflows out of the manual, and the names of our programs away from npx.
// Changelogs, generated code, golden files and data are not checked.
//
//   node tools/ci/words.ts                  checks everything
//   node tools/ci/words.ts packages/protocols/raft    checks one folder
import { readFileSync } from "node:fs";
import { relative, sep } from "node:path";
import { root } from "../launch/projects.mjs";
import { documentPaths, pathsToCheck, sourceFiles } from "./source-files.ts";

/** Public names, error codes and stored texts of released versions, which must stay as they are. */
const released =
  /beginAnew|NobodyAnswered|ERR_NOBODY_ANSWERED|RoadFactory|RoadUnderTest|FollowRoads|openRoads|whoever had it was lost|\bnobody: "|, "nobody"\)/g;

const checked = /(?<!CHANGELOG)\.(?:[cm]?[jt]s|md|html|css|proto|ya?ml|sh|grit)(?:__tmpl__)?$/;
const pattern = /\b(?:whoever|whom|nobody|somebody|everybody|anybody|anew|roads?)\b/gi;

/** Finds the rejected words in a text, with their lines. Parts of names count as words: `isRoad`, `NO_ROAD`. */
export function findWords(text: string): { readonly line: number; readonly word: string }[] {
  return text.split("\n").flatMap((content, i) => {
    const separated = content.replaceAll(released, "").replaceAll(/([a-z0-9])(?=[A-Z])|_/g, "$1 ");
    return Array.from(separated.matchAll(pattern), ([word]) => ({ line: i + 1, word }));
  });
}

const manual = /^(?:README|(?:docs|apps|packages\/(?:coterie|services|servers\/server))\/.*)\.md$/;
const olderNames = [
  /\b(?:resultOf|streamOf|searchRuns|listRuns|tasks\.(?:inspect|list))\b|\)\.inspect\(/g,
  /\bretries: \d|`retries`|\.step\(.*\btimeoutMs\b|\.step\(.*\(\{[^}]*\bkey\b[^}]*\}\) =>|\.work\(.*, \{.*\bonFailure\b/g,
  /\bstate"?: ?"done"|\bjob\??\.state\b|--state\b(?!-)/g,
  /(?:`|\btype )(?:Cluster|Tasks?|TaskInfo|TaskRecord|Run|RunInfo|StepContext)\b(?=[`<,]| \})/g,
  // Prose says "job". Amazon ECS and the transport's pipelines have tasks of their own.
  /(?<!(?:\bECS|pipeline).*)\b(?:an?|the|each|every|its|this|that|one|of|failed|finished|running|waiting) tasks?\b(?![.(]\w)/gi,
];

/** Finds the older names in a page of the manual, except below the heading "Older names". */
export function findOlderNames(page: string): ReturnType<typeof findWords> {
  let isExempt = false;
  return page.split("\n").flatMap((content, i) => {
    if (content.startsWith("## ")) isExempt = content === "## Older names";
    const found = isExempt ? [] : olderNames.flatMap((name) => content.match(name) ?? []);
    return found.map((word) => ({ line: i + 1, word }));
  });
}

const programAsPackage = /\b(?:npx|pnpx|bunx|dlx|npm (?:exec|x))(?: -\S+)* coterie-[\w-]+/g;

/** Finds commands that pass the name of a program as that of a package. They would run a stranger's package: write `@coterie/NAME`. */
export const findForeignPackages = (text: string): ReturnType<typeof findWords> =>
  text
    .split("\n")
    .flatMap((content, i) => (content.match(programAsPackage) ?? []).map((word) => ({ line: i + 1, word })));

if (import.meta.main) {
  let count = 0;
  for (const path of pathsToCheck([...documentPaths, "tools"]))
    for (const file of sourceFiles(path, checked)) {
      if (file === import.meta.filename) continue;
      const text = readFileSync(file, "utf8");
      const older = manual.test(relative(root, file).replaceAll(sep, "/")) ? findOlderNames(text) : [];
      for (const { line, word } of [...findWords(text), ...findForeignPackages(text), ...older]) {
        console.error(`words: ${relative(root, file)}:${line}: ${word}`);
        count++;
      }
    }
  console.log(count > 0 ? `words: ${count} found` : "words: ok");
  process.exitCode = count > 0 ? 1 : 0;
}
