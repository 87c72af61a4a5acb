// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving.names;

import java.util.List;

/** The versions of a model that may answer a request instead of the one chosen first. */
public interface OtherVersions {
  /** No fallback, for requests that specify a version. */
  OtherVersions NONE =
      new OtherVersions() {
        @Override
        public List<Long> list() {
          return List.of();
        }

        @Override
        public void onAnswered(boolean firstFailed) {}
      };

  /** Lists the other versions that are served now, the best first. */
  List<Long> list();

  /** The receiver of the outcome on the version chosen first. */
  default TrialRequest trial() {
    return TrialRequest.NONE;
  }

  /**
   * The request was answered.
   *
   * @param firstFailed whether the version chosen first had run it and failed
   */
  void onAnswered(boolean firstFailed);
}
