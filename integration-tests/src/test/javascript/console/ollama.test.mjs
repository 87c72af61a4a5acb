// SPDX-License-Identifier: Apache-2.0
// Manages the models of two real Ollamas in Chromium, and asks each Ollama itself what happened. ConsoleIT runs this
// file. The tests build on each other, and generate no token.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { choose, click, dialog, follow, page, region, run, sees, setup, signIn, warningsOf } from "./steps.mjs";

const MODEL = "smol:135m";

const row = (node) => region(node).getByRole("row", { name: MODEL });

/** Returns for each Ollama whether it lists the model: among its files for "tags", and in its memory for "ps". */
async function listed(route) {
  const lists = await Promise.all(setup.ollamas.map(async (url) => (await fetch(`${url}/api/${route}`)).json()));
  return lists.map(({ models }) => models.some(({ name }) => name === MODEL));
}

/** Waits until gossip has told the console's node who has the model. */
async function awaitHolders(names) {
  await follow("Models");
  await sees(new RegExp(`^${names}$`), page.locator("[data-title=Machines]"));
  await follow("Machines");
}

test("a copy is offered only to a machine with an Ollama", async () => {
  await signIn();
  await sees("No engine", region("node-2"));
  await click("Copy to", row("node-1"));
  await sees("No machine that is up has an Ollama without this model", dialog);
  await click("Close", dialog);
  await click("Attach an engine", region("node-2"));
  await page.getByLabel("Its address").fill(setup.ollamas[1]);
  await click("Attach", dialog);
  await sees(/Ollama.*It has no model yet/, region("node-2"));
});

test("the lines for Ollama point its own program at the mesh", async () => {
  const lines = page.getByLabel("lines", { exact: true });
  await choose("Client", "Ollama variables");
  await sees("OLLAMA_HOST", lines);
  const script = `export HOME="$1"\n${await lines.innerText()}\n"$0" list && "$0" show ${MODEL}`;
  assert.match(await run("sh", "-c", script, setup.program, setup.scratch), /smol:135m.*architecture\s+llama/s);
});

test("Cancel stops a pull", async (context) => {
  const silentRegistry = createServer((socket) => socket.on("error", () => {}).resume());
  await once(silentRegistry.listen(0, "127.0.0.1"), "listening");
  context.after(() => silentRegistry.close());
  const called = once(silentRegistry, "connection");
  await click("Add a model", region("node-1"));
  await page.getByLabel("Its name in Ollama").fill(`127.0.0.1:${silentRegistry.address().port}/library/slow`);
  await click("Add", dialog);
  await called;
  await click("Cancel the download", dialog);
  await sees("an operator cancelled the download", dialog.getByRole("alert"));
  await click("Close", dialog);
});

test("a machine's card offers to cancel a download, and says if the node cancelled nothing", async () => {
  const ended = { name: "ended:1b", version: 1, stage: "FETCHING", bytes_done: 1e8, bytes_total: 4e8 };
  await page.route("**/admin/v1/mesh*", async (route) => {
    const response = await route.fetch();
    const json = JSON.parse(await response.text(), (key, value) => (key === "transfers" ? [ended] : value));
    await route.fulfill({ response, json });
  });
  await click("Cancel the download", region("node-1"));
  await sees("Nothing was cancelled", region("node-1").getByRole("alert"));
  await page.unrouteAll({ behavior: "wait" });
});

test("Load puts the model into Ollama's memory", async () => {
  await click("Load", row("node-1"));
  await sees(/loaded, \d+.*B/, row("node-1"));
  assert.deepEqual(await listed("ps"), [true, false]);
});

test("Copy brings it to the other Ollama, and loads it there", async () => {
  await click("Copy to", row("node-1"));
  await click("Copy", dialog);
  await dialog.waitFor({ state: "detached" });
  await sees(/loaded, \d+.*B/, row("node-2"));
  assert.deepEqual(await listed("tags"), [true, true]);
  assert.deepEqual(await listed("ps"), [true, true]);
});

test("Unload frees the memory of that machine only", async () => {
  await click("Unload", row("node-1"));
  await sees("idle", row("node-1"));
  assert.deepEqual(await listed("ps"), [false, true]);
  assert.deepEqual(await listed("tags"), [true, true]);
});

test("Delete asks, deletes on that machine only, and warns of the last copy as the command line does", async () => {
  await awaitHolders("node-1, node-2");
  await click("Delete", row("node-2"));
  await sees(`Delete ${MODEL} from node-2?`, dialog);
  assert.doesNotMatch(await dialog.innerText(), /No node|No other node/);
  await click("Delete", dialog);
  await sees("It has no model yet", region("node-2"));
  assert.deepEqual(await listed("tags"), [true, false]);

  await awaitHolders("node-1");
  await click("Delete", row("node-1"));
  await sees(`No other node has the files of ${MODEL}`, dialog);
  const shown = await dialog.locator(".notice").allInnerTexts();
  await click("Cancel", dialog);
  assert.deepEqual(await listed("tags"), [true, false]);
  assert.deepEqual((await warningsOf("model", "rm", MODEL)).match(/(?<=^warning: )No .*/gm), shown);
  await sees("It has no model yet", region("node-1"));
  assert.deepEqual(await listed("tags"), [false, false]);
});
