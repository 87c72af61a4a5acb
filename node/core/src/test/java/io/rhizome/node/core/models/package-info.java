// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.core.models;

import org.jspecify.annotations.NullMarked;
