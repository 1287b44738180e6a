// Runs these tests in one process.
import "./document/exchange/results.cases.ts";
import "./document/exchange/stored-formats.cases.ts";
import "./document/exchange/random-exchanges.cases.ts";
