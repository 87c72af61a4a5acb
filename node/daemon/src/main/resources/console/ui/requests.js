// SPDX-License-Identifier: Apache-2.0
// Hooks that hold the state of requests.
import { useKeys } from "../keys/store.js";
import { useLayoutEffect, useRef, useState } from "./preact.js";

const POLL_MILLIS = 2000;

/** The periods for calls that make the node ask a few other nodes, and for those that ask many or return much. */
export const MEDIUM_POLL_MILLIS = 5000;
export const SLOW_POLL_MILLIS = 15_000;

/** The period for calls that cross a metered link. */
export const METERED_POLL_MILLIS = 600_000;

/**
 * Calls `load` repeatedly while the tab is visible, and returns `{data, receivedAt, error, refresh}`. The last data
 * survives a failure. A refused key stops the polling, because nodes throttle addresses that repeat invalid keys. A change of
 * the keys or of `query` starts over.
 */
export function usePoll(load, query, periodMillis = POLL_MILLIS) {
  const keys = useKeys();
  const [state, setState] = useState({});
  const [round, setRound] = useState(0);
  const subject = [keys, JSON.stringify(query)];
  useLayoutEffect(() => setState({}), subject);
  useLayoutEffect(() => {
    let timer;
    let stopped = false;
    async function poll() {
      const result = await load().then(
        (data) => ({ data, receivedAt: Date.now(), periodMillis, error: null }),
        (error) => ({ error }),
      );
      if (stopped) return;
      setState((previous) => ({ ...previous, ...result }));
      if (!result.error?.needsKey) schedule();
    }
    function schedule() {
      timer = setTimeout(() => (document.hidden ? schedule() : poll()), periodMillis);
    }
    poll();
    return () => {
      stopped = true;
      clearTimeout(timer);
    };
  }, [...subject, round, periodMillis]);
  return { ...state, refresh: () => setRound((count) => count + 1) };
}

/** Returns `{run, clear, busy, data, error}` for work that the user starts. `run` ignores calls while it is busy. */
export function useAction(work) {
  const [state, setState] = useState({});
  // A double click comes before the next rendering.
  const running = useRef(false);
  async function run(...parameters) {
    if (running.current) return;
    running.current = true;
    setState({ busy: true });
    try {
      setState({ data: await work(...parameters) });
    } catch (error) {
      setState({ error });
    } finally {
      running.current = false;
    }
  }
  return { ...state, run, clear: () => setState({}) };
}
