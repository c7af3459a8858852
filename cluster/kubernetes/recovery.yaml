# A patch for the StatefulSet: its pods mount their volumes, but start no nodes, as `trivet debug recover` needs it.
# `kubectl apply -k` undoes all of it but the variable. See docs/operate/deploy.md.
spec:
  template:
    spec:
      containers:
        - name: trivet
          args: ["trap exit TERM; sleep infinity & wait"]
          livenessProbe: null
          env:
            # The lost nodes return with empty volumes, and must not create a second cluster.
            - { name: RECOVERED, value: "yes" }
