// Loaded before every test file. Property tests use the same cases in every run, so that results are reproducible. FC_SEED=N
// selects other cases, `FC_SEED=$RANDOM npm test` new cases in each run. A failure reports its seed. The nightly
// workflow draws a fresh one.
import * as fc from "fast-check";
import { depth } from "./depth.ts";

fc.configureGlobal({
  seed: Number(process.env.FC_SEED ?? 1),
  numRuns: depth(100),
  // Without this setting, fast-check draws at most 10 items, whatever `maxLength` says.
  defaultSizeToMaxWhenMaxSpecified: true,
});
