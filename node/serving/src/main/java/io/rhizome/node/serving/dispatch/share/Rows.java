// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.scheduler.share.SharePlan;
import java.io.IOException;
import java.util.SortedMap;

/** The independent rows of a request, in one of the protocols. */
public interface Rows {
  /** Each part repeats the bytes outside the rows, so a request with more of them runs whole. */
  int MAX_COMMON_BYTES = 64 << 10;

  /** Returns the work of each row, at least 1. */
  long[] work();

  /** Returns the message of a request for the rows from {@code from} to before {@code to}. */
  byte[] part(int from, int to);

  /** Throws if the answer to a part shows that the request must run whole. */
  default void check(RowsResponse answer) throws IOException {}

  /**
   * Joins the answers of all parts, which are in the order of their rows. Throws if they do not
   * fit.
   */
  RowsResponse join(SortedMap<SharePlan.Part, RowsResponse> answers, RequestTiming timing)
      throws IOException;
}
