import { extname, join } from "node:path";

/** `.ts` in the repository, `.js` in the published package and in the bundle of `npm start`. All have `main` in this folder. */
const extension: string = extname(import.meta.filename);

/** The file of the command line. */
export const mainFile: string = join(import.meta.dirname, `main${extension}`);

const sourceCondition = "--conditions=@coterie/source";

/** The bundle of `npm start` uses the sources too: it serves them to the page. */
const usesSources: boolean = extension === ".ts" || process.execArgv.includes(sourceCondition);

/** Node.js's arguments to run the command line in another process, before the arguments of the command. */
export const programArguments: readonly string[] = [
  // The sources run by type stripping, about which Node.js prints a warning.
  ...(usesSources ? [sourceCondition, "--disable-warning=ExperimentalWarning"] : []),
  mainFile,
];
