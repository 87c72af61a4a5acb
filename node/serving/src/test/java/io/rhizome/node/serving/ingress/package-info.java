// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.serving.ingress;

import org.jspecify.annotations.NullMarked;
