// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

/**
 * Publishes the committed states of a {@link PolicyMachine} to readers and watchers. Thread-safe;
 * watchers run on the publishing or registering thread.
 */
public final class PolicyFeed {
  private final PolicyWatchers watchers = new PolicyWatchers(this::image);
  private volatile PolicyImage image;

  public PolicyFeed(PolicyImage image) {
    this.image = image;
  }

  /** Returns the newest published state. */
  public PolicyImage image() {
    return image;
  }

  /**
   * Publishes a state if it replaces the current one. Watchers hear of new versions, and of a
   * change in the enrollments that an excerpt has.
   */
  public void publish(PolicyImage next) {
    synchronized (this) {
      if (!next.replaces(image)) {
        return;
      }
      image = next;
    }
    watchers.onChange();
  }

  /** Publishes a state even if it is older, as after a recovery. */
  public void replace(PolicyImage next) {
    synchronized (this) {
      image = next;
    }
    watchers.onChange();
  }

  /** As {@link PolicyStore#watch}. */
  public Runnable watch(long after, PolicyWatcher watcher) {
    return watchers.add(after, watcher);
  }
}
