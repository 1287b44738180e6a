// Fills Node's compile cache with the sources, before the tests start. Otherwise each test process would load the type
// stripper for its own few files, which takes longer than many tests. Processes that a test kills never write to the cache.
import { globSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { projectFolders } from "../launch/projects.mjs";

const files = globSync(projectFolders().map((folder) => `${folder}/{src,test,simulation,examples}/**/*.ts`));

// Node compiles a module and its imports before it links them. The import of a missing name then fails, so no code runs.
const withoutRunning = (file: string): string =>
  `import { missing } from "node:os"; import ${JSON.stringify(pathToFileURL(file).href)};`;

for (const file of files)
  await import(`data:text/javascript,${encodeURIComponent(withoutRunning(file))}`).catch(() => {});
