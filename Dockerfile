# docker build -t throttle .
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH
WORKDIR /source
COPY . .
RUN dotnet publish Cli --self-contained --arch "$TARGETARCH" --output /app && mkdir /data

# No shell and no package manager. The "extra" variant has ICU, and the time zones that calendar quotas need.
FROM mcr.microsoft.com/dotnet/runtime-deps:11.0-resolute-chiseled-extra
COPY --from=build /app /app
COPY --from=build --chown=1654:1654 /data /data

# The server writes only to /data and /tmp, so the root file system can be read-only.
USER 1654:1654
ENV PATH=/app
ENV ASPNETCORE_HTTP_PORTS=
ENV THROTTLE_Urls=http://0.0.0.0:8080
ENV THROTTLE_Grpc__Port=0.0.0.0:8081
ENV THROTTLE_Redis__Port=0.0.0.0:6380
EXPOSE 8080 8081 6380
ENTRYPOINT ["/app/throttle"]
CMD ["serve", "--data", "/data", "--gateway-port", "0"]
