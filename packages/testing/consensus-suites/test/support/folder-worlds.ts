import { simulate } from "@coterie/simulation";
import test from "ava";
import { foldersSuite, historiesSuite, hostsSuite } from "../../src/operations/suites.ts";

/** Runs the first worlds of the suites that replace folders. For more, run `npm run simulate`. */
export function testFolderWorlds(operated) {
  for (const suite of [foldersSuite(operated), historiesSuite(operated), hostsSuite(operated)])
    test.serial(`${suite.name}, seeds 1 to 3 [slow]`, async (t) => {
      for (let seed = 1; seed <= 3; seed++) {
        const report = await simulate({ ...suite, seed, twice: seed === 1 });
        t.true(report.ok, report.story);
      }
    });
}
