# shellcheck shell=bash
# Runs the containers of a generated project as processes. Each gets a folder with the image's files and its own mounts.
# Source machines.sh first.
PATH=$PWD/build/bin:$PATH

# new_container NAME: sets `home` to its working directory.
new_container() {
  home=$WORK/containers/$1/srv/webshop
  rm -rf "$WORK/containers/$1"
  mkdir -p "$home/handover"
  cp -r --parents compose/write-settings.sh contracts migrations "$home"
}

# has_only_own_passwords PARTICIPANT FOLDER_WITH_ALL_SETTINGS
has_only_own_passwords() {
  local pattern='[0-9a-f-]{36,}'
  diff <(grep -ohRE "$pattern" "$WORK/containers/$1" | sort -u) <(grep -oE "$pattern" "$2/$1.conf" | sort -u)
}

# compose_up SERVICE: runs it from compose.json, to its end unless it has a health check.
compose_up() {
  local service volume target command
  service=$(jq -e ".services[\"$1\"]" compose.json)
  new_container "$1"
  while IFS=: read -r volume target _; do
    jq -e ".volumes[\"$volume\"]" compose.json >/dev/null
    mkdir -p "$WORK/volumes/$volume"
    ln -s "$WORK/volumes/$volume" "$WORK/containers/$1$target"
  done < <(jq -r '.volumes[]' <<<"$service")
  mapfile -d '' command < <(jq -j '.command[] | gsub("[$][$]"; "$") + "\u0000"' <<<"$service")
  if jq -e .healthcheck <<<"$service" >/dev/null; then
    start_service "$1" "$home/production/$1.conf" env -C "$home" "${command[@]}"
  else
    env -u PGPASSWORD -C "$home" "${command[@]}"
  fi
}

# Runs the entrypoint of the service `postgres` in compose.json. A script that prints its arguments replaces the image's own.
postgres_checks_its_volume() {
  local home volume image major command other before
  home=$(mktemp -d -p "$WORK")
  volume=$home/volume
  image=$(jq -r .services.postgres.image compose.json)
  major=$(grep -oP '^postgres:\K\d+' <<<"$image")
  jq -e '.services.postgres.volumes | index("postgres:/var/lib/postgresql")' compose.json >/dev/null
  grep -qF "$image" "$SOURCE/framework/docs/operate/upgrading.md"
  grep -qx '## Move a Compose volume' "$SOURCE/framework/docs/operate/upgrading.md"
  printf '#!/bin/sh\necho "$*"\n' >"$home/docker-entrypoint.sh"
  chmod +x "$home/docker-entrypoint.sh"
  mapfile -d '' command < <(jq -j '.services.postgres.entrypoint[] | gsub("[$][$]"; "$") + "\u0000"' compose.json)
  command=(env "PATH=$home:$PATH" "PG_MAJOR=$major" "PGDATA=$volume/$major/docker" "${command[@]}" -c port=1)

  mkdir "$volume"
  test "$("${command[@]}")" = 'postgres -c port=1'
  # Images before 18 wrote to the root of the volume.
  for other in 15:. 17:17/docker 99:99/docker; do
    install -D /dev/stdin "$volume/${other#*:}/PG_VERSION" <<<"${other%:*}"
    before=$(find "$volume")
    refuses "has the data of PostgreSQL ${other%:*} " "${command[@]}"
    refuses 'Move a Compose volume' "${command[@]}"
    test "$before" = "$(find "$volume")"
    rm "$volume/${other#*:}/PG_VERSION"
  done

  # A move is complete only when the old files are in `previous`.
  install -D /dev/stdin "$volume/$major/docker/PG_VERSION" <<<"$major"
  echo 15 >"$volume/PG_VERSION"
  refuses 'has the data of PostgreSQL 15 ' "${command[@]}"
  mkdir "$volume/previous"
  mv "$volume/PG_VERSION" "$volume/previous"
  test "$("${command[@]}")" = 'postgres -c port=1'
}

# A real API server validates and stores the manifests. It has no node, and its warnings are errors.
start_api_server() {
  local etcd=http://127.0.0.1:${ports[4]:?} token
  token=$(openssl rand -hex 16)
  echo "$token,test,1,system:masters" >"$WORK/tokens.csv"
  launch etcd "$SOURCE/build/conda/bin/etcd" --data-dir "$WORK/etcd" --listen-client-urls "$etcd" --advertise-client-urls "$etcd" \
    --listen-peer-urls "http://127.0.0.1:${ports[5]}"
  retry curl -fs "$etcd/health" 2>/dev/null
  launch api "$SOURCE/build/conda/bin/kube-apiserver" --etcd-servers "$etcd" --bind-address 127.0.0.1 --secure-port "${ports[6]}" \
    --advertise-address 127.0.0.1 --endpoint-reconciler-type none --cert-dir "$WORK/api" --token-auth-file "$WORK/tokens.csv" \
    --service-account-issuer test --service-account-key-file production/tracker.key --service-account-signing-key-file production/tracker.key
  api=("$SOURCE/build/conda/bin/kubectl" --kubeconfig /dev/null --cache-dir "$WORK/api/cache" --server "https://127.0.0.1:${ports[6]}"
    --certificate-authority "$WORK/api/apiserver.crt" --token "$token" --namespace shop --warnings-as-errors)
  until curl -f --cacert "$WORK/api/apiserver.crt" -H "Authorization: Bearer $token" "https://127.0.0.1:${ports[6]}/readyz" 2>/dev/null; do
    kill -0 $!
    sleep 0.5
  done
  kubectl create namespace shop
  kubectl label namespace shop pod-security.kubernetes.io/warn=restricted
}

# Runs the pods for which the command would wait.
kubectl() {
  case $1 in
    wait) run_job "${*: -1}" ;;
    rollout) for name in order payment shipping tracker; do run_deployment "$name"; done ;;
    *) "${api[@]}" "$@" ;;
  esac
}

secret_entries() { kubectl get secret "$1" -o json | jq -r '.data | to_entries[] | "\(.key) \(.value)"'; }

# prepare_container NAME POD CONTAINER: mounts its Secrets, and sets `command` to its command with its environment.
prepare_container() {
  local secret folder key value words environment
  new_container "$1"
  jq -e '.image == "registry.example/webshop:1"' <<<"$3" >/dev/null
  while read -r secret folder; do
    mkdir -p "$WORK/containers/$1$folder"
    secret_entries "$secret" | while read -r key value; do base64 -d <<<"$value" >"$WORK/containers/$1$folder/$key"; done
  done < <(jq -r --argjson pod "$2" '.volumeMounts[] as $mount | $pod.spec.volumes[] | select(.name == $mount.name) |
    "\(.secret.secretName) \($mount.mountPath)"' <<<"$3")
  mapfile -t words < <(jq -r '.command[]' <<<"$3")
  mapfile -t environment < <(jq -r '.env[]? | "\(.name)=\(.value)"' <<<"$3")
  for secret in $(jq -r '.envFrom[]?.secretRef.name' <<<"$3"); do
    while read -r key value; do environment+=("$key=$(base64 -d <<<"$value")"); done < <(secret_entries "$secret")
  done
  for value in "${environment[@]}"; do words=("${words[@]//"\$(${value%%=*})"/${value#*=}}"); done
  command=(env -i -C "$home" "PATH=$PATH" "${environment[@]}" "${words[@]}")
}

run_job() {
  local pod container
  pod=$(kubectl get "$1" -o json | jq .spec.template)
  while read -r container; do
    prepare_container job "$pod" "$container"
    "${command[@]}" || exit
  done < <(jq -c '.spec | .initContainers[], .containers[]' <<<"$pod")
}

# Starts one pod, and checks that its Service and its probes reach it.
run_deployment() {
  local pod container port probe url
  pod=$(kubectl get deployment "webshop-$1" -o json | jq .spec.template)
  container=$(jq '.spec.containers[0]' <<<"$pod")
  kubectl get service "webshop-$1" -o json | jq -e --argjson pod "$pod" \
    '.spec | .selector == $pod.metadata.labels and .ports[0].targetPort == $pod.spec.containers[0].ports[0].name' >/dev/null
  prepare_container "$1" "$pod" "$container"
  port=$(port_in "production/$1.conf")
  start "$1" "${command[@]/%=0.0.0.0:$(jq '.ports[0].containerPort' <<<"$container")/=127.0.0.1:$port}"
  for probe in startupProbe readinessProbe livenessProbe; do
    url=$(jq -er ".ports[0].name as \$port | .$probe.httpGet | select(.port == \$port) | .scheme + \"://127.0.0.1:$port\" + .path" <<<"$container")
    retry curl -f --cacert production/tracker.pem "$url"
  done
  "${command[@]}" --print-config | grep '^stop-delay = "10s"'
  jq -e '.spec.terminationGracePeriodSeconds > 10 + 2 * 20' <<<"$pod" >/dev/null
}
