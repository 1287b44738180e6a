// Loaded into every process of the tests (`ava.config.js`). Such a process loads up to 900 source files, and Node checks the
// path and reads package.json again for each import. Without those repetitions, loading takes 40% less time.
import { existsSync } from "node:fs";
import module from "node:module";

const root = new URL("../../", import.meta.url).href;
const ownFile =
  /^(packages\/coterie|(?:packages\/\w+|apps|tools\/e2e|tools)\/[\w-]+)\/(?!.*node_modules\/).*\.ts$/;
/** What each project's imports of other projects have resolved to. */
const known = new Map();

// Some tests start an older Node, which has no such hooks.
module.registerHooks?.({
  resolve(specifier, context, next) {
    const { parentURL = "" } = context;
    const project = parentURL.startsWith(root) && ownFile.exec(parentURL.slice(root.length))?.[1];
    if (!project) return next(specifier, context);
    if (specifier.startsWith(".") && specifier.endsWith(".ts")) {
      const url = new URL(specifier, parentURL);
      if (specifier.includes("/gen/") && !existsSync(url))
        throw new Error(
          `${url.href.slice(root.length)} is missing. In the repository's root, run: npm run generate`,
        );
      return { url: url.href, format: "module-typescript", shortCircuit: true };
    }
    if (!specifier.startsWith("@coterie/")) return next(specifier, context);
    const key = `${project} ${specifier}`;
    if (!known.has(key)) known.set(key, { ...next(specifier, context), shortCircuit: true });
    return known.get(key);
  },
});
