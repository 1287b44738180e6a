// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./election/leaderless-warning.cases.ts";
import "./placement/decisions.cases.ts";
