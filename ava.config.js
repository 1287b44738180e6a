import { fileURLToPath } from "node:url";

export default {
  files: ["test/**/*.test.ts"],
  extensions: ["ts"],
  match: process.env.TEST_DEPTH === "short" ? ["!* [slow]", "!* [slow] *"] : [],
  nodeArguments: [
    "--conditions=@coterie/source",
    `--import=${new URL("tools/test-support/src/properties.ts", import.meta.url).href}`,
  ],
  require: [fileURLToPath(new URL("tools/ci/runner/priority.ts", import.meta.url))],
  // Each test file runs in its own process, and most load the same sources. With a compile cache, short ones take half the time.
  environmentVariables: {
    NODE_COMPILE_CACHE: fileURLToPath(new URL("node_modules/.cache/compiled", import.meta.url)),
    NODE_OPTIONS: [
      process.env.NODE_OPTIONS ?? "",
      `--import=${new URL("tools/ci/resolve-sources.mjs", import.meta.url).href}`,
      // Other tests use the other cores, so more threads for V8's compiler and garbage collector only add work.
      "--v8-pool-size=1",
    ].join(" "),
  },
  timeout: "5m",
  // Processes, not threads: a crash of a native addon then ends one test file, and not the whole run.
  workerThreads: false,
};
