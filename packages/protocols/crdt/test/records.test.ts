// Runs these tests in one process.
import "./remove-wins-record.cases.ts";
import "./forgetting-moves.cases.ts";
import "./proxies.cases.ts";
