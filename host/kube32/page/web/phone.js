// Logs in, and then polls the board while the page is visible, with one request at a time.

import { noteServerTime } from "./clock.js";
import { $, write } from "./dom.js";
import { dueOutputs, historyChange, parsed, responsesIn, stateChanges, versionOf } from "./items.js";
import { afterCommands, ask, logIn, logOut } from "./link.js";
import { drawProjects } from "./projects.js";
import { take } from "./state.js";

const REFRESH_MS = 2000;
const HISTORY_MS = 60_000;
const STALE_MS = 7000;
// Rules react to a command within this time.
const SETTLE_MS = 150;

let project = null;
let needsLogin = false;
let updatedAt = 0;
let historyAt = 0;
let hasFailed = false;
let wake = () => {};
// The commands that wait for the next refresh.
const waiting = [];

const pause = (milliseconds) => new Promise((resume) => setTimeout(resume, milliseconds));

// Returns the body of a successful response.
async function read(operation, rest) {
  const { status, body } = await ask(operation, rest);
  if ([200, 401].includes(status)) needsLogin = status === 401;
  return status === 200 ? body : undefined;
}

function show(changes) {
  take({ changes });
  drawStatus();
  drawProjects(() => {});
}

async function refresh() {
  project ??= parsed(await read("project"));
  // A phone can sleep between a request and its response, so the values count as that old.
  const askedAt = Date.now();
  const outputs = project && dueOutputs(project);
  const state = project && await read("state", new Uint32Array(outputs));
  hasFailed = !state;
  if (hasFailed) {
    historyAt = 0;
    return;
  }
  // The pod may have been replaced since this page was loaded, also while it showed only the login form.
  const isOwnScript = $("meta[http-equiv]").content.includes(project.scriptHash);
  if (!isOwnScript || versionOf(state) !== project.contentVersion) return location.reload();
  const responses = responsesIn(state);
  noteServerTime(responses.pop());
  const changes = stateChanges(project, responses, outputs);
  updatedAt = askedAt;
  show(changes);
  const history = Math.abs(Date.now() - historyAt) > HISTORY_MS && await read("history");
  if (!history) return;
  historyAt = Date.now();
  show([historyChange(project.name, history)]);
}

function drawStatus() {
  const isStale = Math.abs(Date.now() - updatedAt) > STALE_MS;
  const isPublic = Boolean(project?.isPublic);
  let [look, word] = ["good", isPublic ? "live, read-only" : "live"];
  if (isStale) [look, word] = hasFailed ? ["bad", "disconnected"] : ["busy", "connecting"];
  $("#link").dataset.look = look;
  $("#link").hidden = needsLogin;
  write($("#link"), word);
  const trouble = [hasFailed && "The board is not responding.", updatedAt && `These values are from ${new Date(updatedAt).toLocaleString()}.`];
  write($("#trouble"), isStale && !needsLogin ? trouble.filter(Boolean).join(" ") : "");
  $("#trouble").hidden = !$("#trouble").textContent;
  document.body.classList.toggle("stale", isStale);
  document.body.classList.toggle("public", isPublic);
  $("#projects").disabled = isStale || isPublic;
  $("#projects").hidden = needsLogin || !updatedAt;
  $("#logout").hidden = $("#projects").hidden || isPublic;
  $("#login").hidden = !needsLogin;
  if (needsLogin) $("dialog[open]")?.close();
}

async function poll() {
  for (;;) {
    const woken = new Promise((resume) => (wake = resume));
    const served = waiting.splice(0);
    // This continues while the login form is shown, because the page may become public.
    if (!document.hidden) await refresh().catch(console.error);
    drawStatus();
    for (const resume of served) resume();
    await Promise.race([woken, pause(REFRESH_MS)]);
  }
}

$("#login").addEventListener("submit", async (event) => {
  event.preventDefault();
  write($("#login p"), "");
  const problem = await logIn($("#password").value);
  write($("#login p"), problem);
  if (problem) return $("#password").select();
  $("#password").value = "";
  needsLogin = hasFailed = false;
  wake();
});
$("#logout").addEventListener("click", () => {
  logOut();
  location.reload();
});
afterCommands(async () => {
  await pause(SETTLE_MS);
  await new Promise((resume) => {
    waiting.push(resume);
    wake();
  });
});
document.addEventListener("visibilitychange", () => {
  drawStatus();
  wake();
});
setInterval(drawStatus, 1000);
poll();
