// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

/** Connects one connection to the {@code PathTable}. Thread-safe; does not block. */
public interface PathWatch {
  /** The watch of a connection that has no other path. */
  PathWatch NONE =
      new PathWatch() {
        @Override
        public void onTrouble() {}

        @Override
        public Trust trust() {
          return Trust.TRUSTED;
        }
      };

  /** What is known of a path. */
  enum Trust {
    TRUSTED,
    /** The path had trouble, and no other has replaced it. */
    DOUBTED,
    /** The path failed its probe, and another path works. */
    REPLACED
  }

  /** Reports a sign that the path may be broken: a time-out, or packets that are sent again. */
  void onTrouble();

  Trust trust();
}
