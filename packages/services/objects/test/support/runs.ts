// The functions behind `runsOf`, and a list by id.
import { searchRuns } from "../../src/workflows/search/search.ts";

export { resultOf } from "../../src/workflows/results/runs.ts";
export { streamOf } from "../../src/workflows/results/streams.ts";
export { searchRuns };

export async function runsById(objects, type: string) {
  const { runs } = await searchRuns(objects, { type, limit: 1_000 });
  return runs.toSorted((a, b) => (a.id < b.id ? -1 : 1));
}
