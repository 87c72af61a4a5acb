// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

/** Encrypts what a voter stores, because policy contains the mesh key. Thread-safe. */
public interface LogCipher {
  /** Returns the bytes to store. Their length depends only on the length of the input. */
  byte[] encrypt(byte[] plain);

  /** Reverses {@link #encrypt}. Throws an unchecked exception for damaged bytes. */
  byte[] decrypt(byte[] stored);
}
