// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

/** The health of an engine. Only a ready one gets requests, and a busy one if no other can. */
public enum EngineState {
  /** The engine has not been probed yet. */
  UNKNOWN,
  /** The engine answers and lists its models. */
  READY,
  /** The engine has requests and answers nothing else: it computes, or it hangs. */
  BUSY,
  /** The engine says that it is loading its model. */
  LOADING,
  /** The engine accepts connections and does not answer. */
  SILENT,
  /** The address has no server. */
  UNREACHABLE,
  /** The engine wants an API key that it was not given. */
  LOCKED,
  /** The server answers, but not as an engine that is known here. */
  UNSUPPORTED
}
