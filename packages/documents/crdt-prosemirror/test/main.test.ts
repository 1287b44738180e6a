// The tests of the main job. A plain `npm test` runs only the files named main.
import "./writing/merge.cases.ts";
import "./reading/reading.cases.ts";
