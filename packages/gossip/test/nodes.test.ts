// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./map/cluster.cases.ts";
import "./membership/seed-lookup.cases.ts";
import "./membership/seeds.cases.ts";
import "./planted.cases.ts";
