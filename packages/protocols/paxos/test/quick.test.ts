// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./core-contract.cases.ts";
import "./elections.cases.ts";
import "./log.cases.ts";
import "./roles.cases.ts";
import "./search.cases.ts";
import "./synod-roles.cases.ts";
import "./synod.cases.ts";
import "./synod.schedules.cases.ts";
import "./wire.cases.ts";
