// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;

/**
 * The CA of a founding release, as one pod finds it.
 *
 * <p>Helm can make a key, but no certificate with name constraints, and pods cannot write to the
 * Secret. So the founding pod makes the chain for that key, and discards the root's key. Each pod
 * keeps the chain on its volume, and a pod without it asks the mesh.
 *
 * <p>The chart adds {@value #NAMES_FILE} only to a new Secret. Without that file the founding pod
 * makes no chain, so the clients of an older Secret keep their {@code ca.pem}.
 *
 * @param key the CA as the Secret has it
 * @param keys the mounted Secret
 */
record ReleaseAuthority(MeshAuthority key, Path keys, PodDirectory directory) {
  /** The Secret's list of further hosts, domains and ranges for the CA. It may be empty. */
  static final String NAMES_FILE = "ca.names";

  /** The running mesh. */
  interface Mesh {
    /** Returns the chain that a pod of the mesh keeps; empty if it has none. Blocks. */
    String fetchChain() throws IOException, InterruptedException;
  }

  /**
   * Limits the CA of a new mesh to these hosts and the Secret's names, if the Secret asks for it.
   */
  void found(Collection<String> hosts) throws IOException {
    if (key.scope().isPresent() || !asksForScope()) {
      return;
    }
    NameScope scope = namedScope();
    for (String host : hosts) {
      scope = scope.withIfPossible(host);
    }
    directory.writeChain(key.newChain(scope));
  }

  private NameScope namedScope() throws IOException {
    Path file = keys.resolve(NAMES_FILE);
    String names = TextFiles.read(file);
    try {
      return NameScope.of(
          Arrays.stream(names.split("[,\\s]+")).filter(name -> !name.isEmpty()).toList());
    } catch (ConfigException e) {
      throw new ConfigException(file + ", from the value tls.caNames: " + e.getMessage(), e);
    }
  }

  /**
   * Returns the CA that the mesh's clients trust.
   *
   * @param joined whether the pod has just joined, so that the mesh is known to answer
   */
  MeshAuthority resolve(boolean joined, Mesh mesh) throws IOException, InterruptedException {
    if (key.scope().isPresent()) {
      // `node certify` recognizes a pod by its chain, and then leaves the pod's certificate alone.
      directory.writeChain(key.signedChain().orElseThrow());
      return key;
    }
    Optional<MeshAuthority> stored = directory.readChain().flatMap(key::withChain);
    if (stored.isPresent()) {
      return stored.get();
    }
    if (isOwnRoot() || !(joined || asksForScope())) {
      return key;
    }
    String chain = mesh.fetchChain();
    Optional<MeshAuthority> fetched = key.withChain(chain);
    if (fetched.isPresent()) {
      directory.writeChain(chain);
      return fetched.get();
    }
    if (asksForScope()) {
      throw new ConfigException(
          "the Secret has %s, but the mesh sent no certificates for its ca.key; restore the ca.key that founded the mesh, or remove %<s from the Secret if the mesh's CA may sign for any name"
              .formatted(NAMES_FILE));
    }
    return key;
  }

  /** Returns whether the pod has served with the bare key, as under an image of release 0.4. */
  private boolean isOwnRoot() throws IOException {
    return MeshAuthority.certificateIn(directory.path())
        .filter(trusted -> trusted.getSubjectX500Principal().equals(key.name()))
        .isPresent();
  }

  private boolean asksForScope() {
    return Files.exists(keys.resolve(NAMES_FILE));
  }
}
