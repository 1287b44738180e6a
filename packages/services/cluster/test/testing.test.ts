import "./simulate-cluster.cases.ts";
import "./test-cluster.cases.ts";
import "./work-problems.cases.ts";
import "./middleware.cases.ts";
import "./workers.cases.ts";
import "./run-jobs.cases.ts";
import "./whole-application.cases.ts";
import "./vocabulary.cases.ts";
