format: 6
title: Which component is down?
