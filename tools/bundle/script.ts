// Compiles the browser script of the package in the current folder, src/script/main.ts, into a string in src/gen/script.ts.
// Unlike a file, a string survives when users bundle their servers. Unlike the text of a function, no bundler changes it.
import { mkdirSync, writeFileSync } from "node:fs";
import { build } from "rolldown";

const { output } = await build({ input: "src/script/main.ts", tsconfig: false, write: false });
mkdirSync("src/gen", { recursive: true });
writeFileSync(
  "src/gen/script.ts",
  `// Generated from src/script. Do not edit.\nexport const script: string = ${JSON.stringify(output[0].code)};\n`,
);
