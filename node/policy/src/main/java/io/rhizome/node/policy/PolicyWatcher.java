// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Receives policy changes. Calls are serialized, hold no lock and must not block. A call in
 * progress may finish after the watch was cancelled.
 *
 * <p>If a call throws, the watcher receives a snapshot. A watcher that cannot parse a resource, for
 * example from a later release, must still process the others.
 */
public interface PolicyWatcher {
  /** The next version. */
  void onRecord(PolicyRecord record);

  /** Receives the current state in place of records that cannot be delivered. */
  void onSnapshot(PolicySnapshot now);

  /**
   * Watches the resources of some kinds.
   *
   * @param changed receives the current policy, initially and after matching changes
   * @return an action that cancels the watch
   */
  static Runnable ofKinds(
      PolicyStore store, Predicate<String> kinds, Consumer<PolicySnapshot> changed) {
    return store.watch(
        0,
        new PolicyWatcher() {
          // A start replays a record for each node of a fleet, and one state covers them all.
          private long deliveredVersion;

          @Override
          public void onRecord(PolicyRecord record) {
            if (record.version() > deliveredVersion
                && record.changes().stream().anyMatch(change -> kinds.test(change.key().kind()))) {
              onSnapshot(store.snapshot());
            }
          }

          @Override
          public void onSnapshot(PolicySnapshot now) {
            changed.accept(now);
            deliveredVersion = now.version();
          }
        });
  }

  /** Returns a watcher that runs an action at each change. */
  static PolicyWatcher onChange(Runnable action) {
    return new PolicyWatcher() {
      @Override
      public void onRecord(PolicyRecord record) {
        action.run();
      }

      @Override
      public void onSnapshot(PolicySnapshot now) {
        action.run();
      }
    };
  }
}
