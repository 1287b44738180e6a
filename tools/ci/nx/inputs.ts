// nx knows a project's dependencies from its package.json. Tests also reach other files, such as the test code of another
// package or a page of the manual. This file finds those, so that the cache never hides a change to one.
import { globSync, readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import { packageFolders } from "../../launch/projects.mjs";

export type Input = string | { readonly runtime: string };

/** A string with a relative path, or an import of one of our packages. Of a template, it matches the fixed part. */
const reference =
  /(?:["`]|dirname\}\/)(\.\.?\/[^"`$\s]*)|(?:from |import[ (])"@coterie\/([\w-]+)(?:\/test\/([^"]+))?/g;

/** The inputs of a project's tests that lie outside its folder. */
export function outsideInputs(workspace: string, project: string): Input[] {
  const packages = packageFolders(workspace);
  const read = (file: string): string => readFileSync(join(workspace, file), "utf8");
  const isOwn = (path: string): boolean => `${path}/`.startsWith(`${project}/`);
  const found = new Map<string, Input>();
  // Most projects depend on tools/bench, and its command searches the whole workspace. So only what its tests reach counts.
  const folders = project === "tools/bench" ? "test" : "{src,test,simulation,examples}";
  const pending = new Set(
    globSync(`${project}/${folders}/**/*.{ts,tsx,mjs}`, { cwd: workspace })
      .map((file) => file.replaceAll("\\", "/"))
      .filter((file) => !/\.trial\.ts$|\/gen\//.test(file)),
  );

  function addPath(path: string): void {
    // These exist only after a first run. The lockfile and the outputs of other tasks cover them.
    if (/(^|\/)(node_modules|dist|gen|out)(\/|$)/.test(path)) return;
    const stats = statSync(join(workspace, path), { throwIfNoEntry: false });
    if (path.startsWith("..")) {
      if (stats?.isFile()) found.set(path, { runtime: `git hash-object ${path}` });
      return;
    }
    // A missing path counts too, so that deleting a file affects the tests that read it. Other text may be no valid glob.
    if (stats === undefined && /[^\w./-]/.test(path)) return;
    const isFile = stats?.isFile() ?? posix.extname(path) !== "";
    if (!isOwn(path)) found.set(path, posix.join("{workspaceRoot}", path, isFile ? "" : "**/*"));
    if (stats !== undefined && /\.(tsx?|m?js)$/.test(path)) pending.add(path);
  }

  function addPackage(name: string): void {
    const folder = packages.get(name);
    if (folder === undefined || isOwn(folder) || found.has(`${folder}/package.json`)) return;
    for (const part of ["package.json", "src"]) addPath(`${folder}/${part}`);
    const { dependencies, peerDependencies } = JSON.parse(read(`${folder}/package.json`));
    for (const other of Object.keys({ ...dependencies, ...peerDependencies }))
      if (other.startsWith("@coterie/")) addPackage(posix.basename(other));
  }

  for (const file of pending)
    for (const [, path, name, testCode] of read(file).matchAll(reference)) {
      if (path !== undefined) addPath(posix.join(file, "..", path).replace(/\/$/, ""));
      else addPackage(name!);
      if (testCode !== undefined) addPath(`${packages.get(name!)}/test/support/${testCode}.ts`);
    }
  return [...found.keys()].sort().map((path) => found.get(path)!);
}
