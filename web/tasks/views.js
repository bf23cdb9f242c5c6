// All of the feature that is loaded on demand. It is one file to fetch, so the lists open wherever the mark works.

import { act } from "./actions.js";
import { addMarks } from "./mark.js";
import { TasksPage } from "./page.js";
import { RoomTasks } from "./room-tasks.js";

export { act, addMarks, RoomTasks, TasksPage };
