// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

/**
 * A file in a repository.
 *
 * @param path the path within the repository
 * @param bytes the size
 * @param checksum the expected checksum
 */
public record HubFile(String path, long bytes, Checksum checksum) {
  /** The file of that name in the same folder. */
  String sibling(String name) {
    return path.substring(0, path.lastIndexOf('/') + 1) + name;
  }
}
