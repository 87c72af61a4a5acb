// SPDX-License-Identifier: Apache-2.0
/**
 * The public gRPC and HTTP ports, each in its subpackage. They pass requests to {@code ingress},
 * which does not know them.
 */
@NullMarked
package io.rhizome.node.serving.ports;

import org.jspecify.annotations.NullMarked;
