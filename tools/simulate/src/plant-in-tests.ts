// Loaded before a test file: plants the bug in the environment variable COTERIE_PLANT.
import { type PlantedBug, plant } from "../../../packages/testing/simulation/src/plant.ts";

const bug = process.env.COTERIE_PLANT;
if (bug !== undefined) plant(JSON.parse(bug) as PlantedBug);
